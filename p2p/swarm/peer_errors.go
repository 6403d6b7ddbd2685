package swarm

import "slices"

// reportError passes the error of a peer or web seed to Job.PeerFailed.
func (f *fetch) reportError(peer string, err error) {
	if f.job.PeerFailed != nil {
		f.job.PeerFailed(peer, err)
	}
}

// reportNodeError reports the error of a stream to the fetch of its torrent, if there is one.
func (s *Swarm) reportNodeError(a peerAddr, err error) {
	if f := s.fetchOf(a.ih); f != nil {
		f.reportError(a.peer, err)
	}
}

// reportClientError reports the error of a standard client to the fetches that list its address.
func (s *Swarm) reportClientError(addr string, err error) {
	s.fetchMu.RLock()
	defer s.fetchMu.RUnlock()
	for _, f := range s.fetches {
		if slices.Contains(f.job.Addrs, addr) {
			f.reportError(addr, err)
		}
	}
}
