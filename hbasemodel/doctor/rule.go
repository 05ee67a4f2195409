package doctor

// Rule describes one check of the doctor.
type Rule struct {
	// ID is short and never changes, such as "M1". Name says it in words, such as "master-znode-deleted-by-other".
	ID   string `json:"id"`
	Name string `json:"name"`
	// Severity is that of most findings. Some are milder or worse.
	Severity Severity `json:"severity" enum:"critical,warning,info"`
	// When says under which conditions the rule fires.
	When string `json:"when,omitempty"`
	// Explanation says why it matters and what HBase does. Advice says what to do.
	Explanation string `json:"explanation"`
	Advice      string `json:"advice"`
	// ForMs is how long the condition must hold, in milliseconds.
	ForMs int64 `json:"forMs"`
}
