package openpgp

// Packets returns the key in binary form, without third-party certifications.
func (k *Key) Packets() []byte { return k.packets }
