package dashboard

import (
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

// figures are what changes with every heartbeat, for the bars of a card: how long
// until each session ends if it stays silent. They are sent apart from the card,
// which stays.
type figures struct {
	Card string `json:"card"`
	// Hash is the card's: its bars are in the order of Left.
	Hash string `json:"hash"`
	// Left is in milliseconds, -1 where it is not known. Total are the timeouts, one
	// if all are the same.
	Left  []int64 `json:"left"`
	Total []int64 `json:"total"`
}

// figures gives those of the cards that have bars.
func (v *pageView) figures(cards []renderedCard) []figures {
	all, err := v.sessions()
	if err != nil || !all.Told {
		return nil
	}
	var out []figures
	for _, c := range cards {
		var owners []*hbasemodel.Session
		switch {
		case c.ID == "grid" && v.Snapshot != nil:
			for _, r := range v.Snapshot.RegionServers.Rows {
				owners = append(owners, all.byID[r.Session])
			}
		case c.ID == "sessions", c.ID == "server":
			owners = v.shownSessions
		default:
			continue
		}
		if len(owners) > 0 {
			out = append(out, figuresOf(c, owners, v.now))
		}
	}
	return out
}

func figuresOf(c renderedCard, owners []*hbasemodel.Session, now time.Time) figures {
	f := figures{Card: c.ID, Hash: c.Hash, Left: make([]int64, len(owners)), Total: make([]int64, len(owners))}
	uniform := true
	for i, s := range owners {
		f.Left[i] = -1
		if s != nil {
			f.Total[i] = s.TimeoutMs
			if !s.Expires.IsZero() {
				f.Left[i] = max(0, s.Expires.Sub(now).Milliseconds())
			}
		}
		uniform = uniform && f.Total[i] == f.Total[0]
	}
	if uniform {
		f.Total = f.Total[:1]
	}
	return f
}
