package notify

import (
	"encoding/json"
	"net/http"
	"strings"
)

// validationType is the type of the event with which Azure Event Grid validates a new subscription. The response must
// echo its code (https://learn.microsoft.com/azure/event-grid/end-point-validation-event-grid-events-schema). With the
// CloudEvents schema, Event Grid uses the webhook handshake instead
// (https://github.com/cloudevents/spec/blob/v1.0.2/cloudevents/http-webhook.md#4-abuse-protection).

const validationType = "Microsoft.EventGrid.SubscriptionValidationEvent"

// maxCode is the maximum size in bytes of the validation code or origin that the node echoes when a sender validates
// its webhook subscription.
const maxCode = 512

// validationCode returns the code in an Event Grid subscription validation event, or "" if body is not one.
func validationCode(body []byte) string {
	if len(body) > maxRaw {
		return ""
	}
	var events []struct {
		EventType string `json:"eventType"`
		Data      struct {
			ValidationCode string `json:"validationCode"`
		} `json:"data"`
	}
	if json.Unmarshal(body, &events) != nil || len(events) != 1 || events[0].EventType != validationType || len(events[0].Data.ValidationCode) > maxCode {
		return ""
	}
	return events[0].Data.ValidationCode
}

func writeValidation(w http.ResponseWriter, code string) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(map[string]string{"validationResponse": code}) // on failure, the sender retries
}

// handleHandshake responds to the CloudEvents OPTIONS handshake. It requires no token, because it only signals consent
// to receive events. The events themselves still need one.
func handleHandshake(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Allow", http.MethodPost)
	if origin := strings.TrimSpace(r.Header.Get("WebHook-Request-Origin")); origin != "" && len(origin) <= maxCode {
		w.Header().Set("WebHook-Allowed-Origin", origin)
		w.Header().Set("WebHook-Allowed-Rate", "*")
	}
	w.WriteHeader(http.StatusOK)
}
