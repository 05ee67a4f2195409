package rollback

// Facts is what a server knows about the store's past. Check fills in the first two fields, which is all that a running
// server has. The others describe a start.
type Facts struct {
	Claim *Claim // the store lacks writes that the server has seen
	Gone  error  // the store lacks the server's whole tree

	Remembers bool // the server has a Mark
	Elsewhere bool // the Mark was made at other endpoints, and so perhaps in another store
	Disputed  bool // the server remembers that others have served without its Mark
	Posted    bool // the store has this server's note of a Dispute
	Required  bool // the operator says that the store has a tree, but no server has served it
	Imported  bool // the tree comes from a snapshot or a ZooKeeper, or is about to
	Restored  bool // the operator says that the store was restored
	Again     bool // the operator said so at the last start, too
}

// Step is what a server does about its own Mark.
type Step int

// A server that starts goes on after Serve and Note, and after a Report that nobody disputes.
const (
	Serve  Step = iota
	Note        // call Claim.Note
	Report      // call Claim.Report
	Post        // leave a note of the Dispute, for the operator to decide
	Refuse      // the tree is gone
)

// Decision is a Step, and what follows it if the server goes on.
type Decision struct {
	Step     Step
	Accept   bool // the loss in the server's own Dispute is true
	Assume   bool // report what Assume returns
	Leftover bool // no loss explains why the operator still says that the store was restored
}

// Decide returns what a server does. Only the operator ends a Dispute: otherwise, a supervisor would restart the server
// until it happened to find the others away. An operator's repeated word proves nothing to a server with a Mark,
// because a second restore shows in the Mark.
func Decide(f Facts) Decision {
	d := Decision{Accept: f.Restored && f.Posted, Assume: f.Restored && (!f.Again || !f.Remembers)}
	d.Leftover = f.Again && f.Claim == nil && !d.Accept
	switch lacks := f.Claim != nil; {
	case lacks && (f.Claim.Noted || f.Restored):
		d.Step = Note
	case lacks && (f.Disputed || f.Posted || f.Elsewhere):
		return Decision{Step: Post}
	case lacks:
		d.Step = Report
	case !f.Imported && (f.Gone != nil || f.Required && !f.Remembers):
		return Decision{Step: Refuse}
	}
	return d
}
