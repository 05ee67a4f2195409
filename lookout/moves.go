package lookout

import (
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/duration"
)

// describeMove describes an outage that the operator has planned, as a clause about the quorum. It returns "" for
// other events.
func describeMove(e hbasemodel.MemberEvent) string {
	lasted := duration.Text(time.Duration(e.LastedMs) * time.Millisecond)
	switch e.Command {
	case "move":
		return "moved from ZooKeeper to hquorum, and clients waited " + lasted + " for it"
	case "leave":
		return "went back to ZooKeeper (hquorum leave)"
	case "stay":
		return "stopped to go back to ZooKeeper, and served again after " + lasted + " (hquorum stay)"
	}
	return ""
}

// describeMoves returns a sentence for each move between ZooKeeper and hquorum.
func (i *Incident) describeMoves() (sentences []string) {
	for _, e := range i.Members {
		if e.move != "" {
			sentences = append(sentences, "At "+stamp(e.Time)+" the quorum "+e.move+".")
		}
	}
	return sentences
}
