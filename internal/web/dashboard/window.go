package dashboard

import (
	"strconv"
	"time"
)

// spans are the preset lengths of the chart, by the value of the parameter span.
var spans = map[string]time.Duration{"hour": time.Hour, "day": 24 * time.Hour, "week": maxWindow}

const minWindow, maxWindow = 10 * time.Second, 7 * 24 * time.Hour

// frame sets the chart's time range. The parameters from and to take precedence. Without them the span ends now, or is
// centred on the moment that is shown if that is earlier. end is the latest time that can be shown.
func (v *pageView) frame(c *chart, end time.Time) {
	from, wrongFrom := strconv.ParseInt(v.Ask("from"), 10, 64)
	to, wrongTo := strconv.ParseInt(v.Ask("to"), 10, 64)
	if wrongFrom == nil && wrongTo == nil && 0 < from && from < to && from < end.Unix() {
		c.To = time.Unix(min(to, end.Unix()), 0)
		c.From = c.To.Add(-min(max(c.To.Sub(time.Unix(from, 0)), minWindow), maxWindow))
		c.Latest = c.To.Equal(end)
		return
	}
	if c.Span = v.Ask("span"); spans[c.Span] == 0 {
		c.Span = "day"
	}
	length := spans[c.Span]
	c.To = end
	if c.Latest = !c.At.Before(end.Add(-length)); !c.Latest {
		c.To = c.At.Truncate(time.Minute).Add(length / 2)
	}
	c.From = c.To.Add(-length)
}

// zoom returns a link to the chart with its length multiplied by factor, around the moment that is shown if that
// is in the chart. end is as for frame.
func (v *pageView) zoom(c *chart, factor float64, end time.Time) string {
	length := min(max(time.Duration(float64(c.To.Sub(c.From))*factor), minWindow), maxWindow)
	middle := c.At
	if middle.Before(c.From) || middle.After(c.To) {
		middle = c.From.Add(c.To.Sub(c.From) / 2)
	}
	to := middle.Add(length / 2)
	if to.After(end) {
		to = end
	}
	return v.To("timeline", "from", to.Add(-length).Unix(), "to", to.Unix())
}
