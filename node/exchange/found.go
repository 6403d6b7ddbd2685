package exchange

// Found is how many bytes of layers that were fetched since the start were found in others that
// were here.
func (x *Exchange) Found() int64 { return x.services().Updater.ReusedBytes.Load() }
