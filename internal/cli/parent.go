package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/hquorum/hquorum/internal/hbase/detect"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/quorum"
)

// parentToJoin returns the Parent for a candidate or a region server. Only --cluster can ask to join an HBase. A
// cluster key cannot, because it is copied from HBase's settings, and often sits in the environment.
func (o *options) parentToJoin(ctx context.Context, session *quorum.Session) (string, error) {
	switch {
	case o.flags.Changed("cluster"):
		return o.cluster, nil
	case o.cluster == znodepaths.Parent(""):
		return "", nil
	}
	_, err := detect.Check(ctx, session, o.cluster)
	return o.cluster, err
}

// explainHBase replaces the error for an unnamed parent with one that names the flag.
func (o *options) explainHBase(err error) error {
	if errors.Is(err, detect.ErrHBase) {
		return fmt.Errorf("HBase uses %[1]s: name a parent znode of your own, such as --cluster /my-job, "+
			"or pass --cluster %[1]s to join HBase", znodepaths.Parent(o.cluster))
	}
	return err
}
