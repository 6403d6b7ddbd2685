package notify

import (
	"encoding/json"
	"net/http"
	"strings"
)

// Azure's Event Grid asks first whether events are wanted: in its own schema by an event with a code
// that the answer repeats
// (https://learn.microsoft.com/azure/event-grid/end-point-validation-event-grid-events-schema), in
// that of CloudEvents by the handshake of their web hooks
// (https://github.com/cloudevents/spec/blob/v1.0.2/cloudevents/http-webhook.md#4-abuse-protection).

const validationType = "Microsoft.EventGrid.SubscriptionValidationEvent"

// maxCode bounds a code that is repeated, in bytes.
const maxCode = 512

// validationCode is the code of such an event, or "".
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
	_ = json.NewEncoder(w).Encode(map[string]string{"validationResponse": code}) // a sender that went away asks again
}

// handleHandshake answers OPTIONS. It needs no token, which the events need all the same: the handshake
// protects others from events that they did not ask for.
func handleHandshake(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Allow", http.MethodPost)
	if origin := strings.TrimSpace(r.Header.Get("WebHook-Request-Origin")); origin != "" && len(origin) <= maxCode {
		w.Header().Set("WebHook-Allowed-Origin", origin)
		w.Header().Set("WebHook-Allowed-Rate", "*")
	}
	w.WriteHeader(http.StatusOK)
}
