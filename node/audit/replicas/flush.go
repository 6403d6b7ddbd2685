package replicas

// flushSilent saves the unsaved checkpoints of copies that no longer get any. A lost machine sends no further request
// that would save its last checkpoint, so a crash of this node would leave its last entries without a signature.
func (k *Keeper) flushSilent() {
	for _, a := range k.all() {
		a.mu.Lock()
		for _, p := range a.copies {
			if !p.unsaved || k.cfg.Now().Sub(p.savedAt).Abs() <= k.cfg.Silent {
				continue
			}
			if err := p.write(); err != nil {
				k.cfg.Log.Warn("cannot save the checkpoint of a copied journal", "err", err)
			}
		}
		a.mu.Unlock()
	}
}
