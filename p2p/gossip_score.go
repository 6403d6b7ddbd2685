package p2p

import (
	"net"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/peer"
)

// Peer score thresholds and weights (gossipsub 1.1, "Peer scoring"). The penalty for rejected messages is 10 times the
// square of their decayed count. The first rejection stops gossip exchange with the sender, and the third graylists it
// for about 15 minutes. The lowest application score also graylists a peer. Delivery rates are not scored, because
// traffic is too low.
const (
	gossipThreshold   = -8
	publishThreshold  = -30
	graylistThreshold = -60
	appWeight         = 70
	rejectWeight      = -10
)

func scoreThresholds() *pubsub.PeerScoreThresholds {
	return &pubsub.PeerScoreThresholds{
		GossipThreshold:             gossipThreshold,
		PublishThreshold:            publishThreshold,
		GraylistThreshold:           graylistThreshold,
		AcceptPXThreshold:           1000, // never accept peer exchange
		OpportunisticGraftThreshold: 1,
	}
}

// scoreParams returns the gossipsub score parameters. app returns the application's own score for a peer. site is the
// number of peers that may share an IP address without penalty.
func scoreParams(app func(peer.ID) float64, site int, topics ...string) *pubsub.PeerScoreParams {
	const decayInterval = time.Second
	const decayToZero = 0.01
	decay := func(d time.Duration) float64 {
		return pubsub.ScoreParameterDecayWithBase(d, decayInterval, decayToZero)
	}
	params := &pubsub.PeerScoreParams{
		AppSpecificScore:            app,
		AppSpecificWeight:           appWeight,
		TopicScoreCap:               50,
		IPColocationFactorWeight:    -1,
		IPColocationFactorThreshold: site,
		IPColocationFactorWhitelist: privateNetworks(),
		BehaviourPenaltyWeight:      -1,
		BehaviourPenaltyThreshold:   6,
		BehaviourPenaltyDecay:       decay(10 * time.Minute),
		DecayInterval:               decayInterval,
		DecayToZero:                 decayToZero,
		RetainScore:                 30 * time.Minute,
		Topics:                      map[string]*pubsub.TopicScoreParams{},
	}
	for _, topic := range topics {
		params.Topics[topic] = &pubsub.TopicScoreParams{
			SkipAtomicValidation:           true,
			TopicWeight:                    1,
			TimeInMeshWeight:               0.01,
			TimeInMeshQuantum:              time.Second,
			TimeInMeshCap:                  300,
			FirstMessageDeliveriesWeight:   0.5,
			FirstMessageDeliveriesDecay:    decay(10 * time.Minute),
			FirstMessageDeliveriesCap:      40,
			InvalidMessageDeliveriesWeight: rejectWeight,
			InvalidMessageDeliveriesDecay:  decay(30 * time.Minute),
		}
	}
	return params
}

// privateNetworks returns the IP ranges in which many peers at one address do not indicate a Sybil attack.
func privateNetworks() []*net.IPNet {
	var out []*net.IPNet
	for _, cidr := range []string{
		"127.0.0.0/8", "::1/128", "10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "fc00::/7", "fe80::/10",
	} {
		if _, n, err := net.ParseCIDR(cidr); err == nil {
			out = append(out, n)
		}
	}
	return out
}
