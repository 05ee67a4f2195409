package znodes

func text(b []byte) string { return string(b) }
