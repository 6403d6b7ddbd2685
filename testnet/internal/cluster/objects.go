//go:build linux

package cluster

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// An Object has the fields of Pods and Nodes that tests wait for.
type Object struct {
	Metadata struct {
		Name, DeletionTimestamp string
		Labels                  map[string]string
	}
	Spec struct {
		NodeName string
		Taints   []struct{ Key string }
	}
	Status struct {
		Conditions                               []condition
		InitContainerStatuses, ContainerStatuses []ContainerStatus
	}
}

type condition struct{ Type, Status string }

// ContainerStatus is the status of one container of a Pod.
type ContainerStatus struct {
	Name, Image  string
	Ready        bool
	RestartCount int
	State        struct{ Waiting struct{ Reason string } }
}

// Is reports whether a condition, such as Ready, is true.
func (o Object) Is(name string) bool {
	return slices.Contains(o.Status.Conditions, condition{name, "True"})
}

// Containers returns the status of all containers of a Pod, including init containers.
func (o Object) Containers() []ContainerStatus {
	return slices.Concat(o.Status.InitContainerStatuses, o.Status.ContainerStatuses)
}

// Get decodes the API server's response into result, unless that is nil. Unlike kubectl, it is cheap enough to poll.
func (k *Kubernetes) Get(path string, result any) error {
	req, err := http.NewRequestWithContext(k.t.Context(), http.MethodGet, serverURL+path, nil)
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+adminToken)
	resp, err := k.client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	switch {
	case resp.StatusCode != http.StatusOK:
		return fmt.Errorf("getting %s: %s", path, resp.Status)
	case result == nil:
		return nil
	}
	return json.NewDecoder(resp.Body).Decode(result)
}

// lookUpService returns the ready addresses of a headless Service by its DNS name, as CoreDNS does.
func (k *Kubernetes) lookUpService(name string) (addrs []netip.Addr) {
	labels := strings.SplitN(name, ".", 3)
	if len(labels) < 3 || labels[2] != "svc.cluster.local." {
		return nil
	}
	var list struct {
		Items []struct {
			Endpoints []struct {
				Addresses  []netip.Addr
				Conditions struct{ Ready bool }
			}
		}
	}
	const path = "/apis/discovery.k8s.io/v1/namespaces/%s/endpointslices?labelSelector=kubernetes.io/service-name=%s"
	if k.Get(fmt.Sprintf(path, labels[1], labels[0]), &list) != nil {
		return nil
	}
	for _, slice := range list.Items {
		for _, endpoint := range slice.Endpoints {
			if endpoint.Conditions.Ready {
				addrs = append(addrs, endpoint.Addresses...)
			}
		}
	}
	return addrs
}
