package liveness

import (
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

var errRefused = errors.New("zk1:2181 refuses")

const viewLost = "ViewLost cannot see the region servers: zk1:2181 refuses"

// followed returns a quorum with one region server, and a model of it that holds so many events.
func followed(t *testing.T, events int) (*sourcetest.Quorum, *hbasemodel.Model) {
	q, m := sourcetest.NewQuorum(time.Now), hbasemodel.New(hbasemodel.Options{Events: events})
	q.Cluster(1, 0)
	var following sync.WaitGroup
	t.Cleanup(following.Wait)
	following.Go(func() { hbasemodel.Pursue(t.Context(), q, m, func(error) {}) })
	synctest.Wait()
	return q, m
}

func TestEachOutageHasOneStartAndOneEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, m := followed(t, 0)
		w := Watch(m, WatchOptions{})
		expect(t, told(t, w, time.Minute), "Online")
		for i := range 2 {
			q.Go(errRefused)
			q.Delete("/hbase/rs/" + sourcetest.Server(i).String())
			q.Join("rs", sourcetest.Server(i+1), 1)
			expect(t, told(t, w, time.Minute), viewLost)
			q.Return()
			expect(t, told(t, w, time.Minute), "Offline", "Online", "ViewRestored")
		}
	})
}

func TestWatcherStartsDuringAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, m := followed(t, 0)
		q.Go(errRefused)
		synctest.Wait()
		w := Watch(m, WatchOptions{})
		expect(t, told(t, w, time.Minute), viewLost, "Online")
		q.Return()
		expect(t, told(t, w, time.Minute), "ViewRestored")
	})
}

func TestWatcherStartsBeforeTheQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := sourcetest.NewQuorum(time.Now)
		q.Cluster(1, 0)
		q.Go(errRefused)
		w := WatchSource(q, WatchOptions{})
		defer w.Close()
		expect(t, told(t, w, time.Minute), viewLost)
		q.Return()
		expect(t, told(t, w, time.Minute), "Online", "ViewRestored")
	})
}

func TestSlowReaderLearnsThatTheViewIsBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, m := followed(t, 1)
		w := Watch(m, WatchOptions{})
		expect(t, told(t, w, time.Minute), "Online")
		q.Go(errRefused)
		expect(t, told(t, w, time.Minute), viewLost)
		q.Return()
		time.Sleep(time.Minute)
		q.Join("rs", sourcetest.Server(1), 1) // this displaces the model's ViewRestored
		expect(t, told(t, w, time.Minute), "Online", "ViewRestored")
	})
}
