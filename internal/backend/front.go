package backend

// Front is embedded in the public Backend, so that package hquorum can reach the whole backend without an exported
// name.
type Front struct{ b *Backend }

// Front returns the value to embed.
func (b *Backend) Front() Front { return Front{b} }

func (f Front) backend() *Backend { return f.b }

// Of returns the backend of whatever embeds a Front.
func Of(public interface{ backend() *Backend }) *Backend { return public.backend() }
