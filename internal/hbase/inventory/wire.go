package inventory

func text(b []byte) string { return string(b) }
