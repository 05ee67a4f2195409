package zkcli

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/shim/znode"
)

func create(ctx context.Context, c *call) error {
	ttl, _ := c.options.GetInt64("ttl") // it is one
	mode, err := modeOf(c.has("ephemeral"), c.has("sequential"), c.has("container"), c.options.Changed("ttl"), ttl)
	if err != nil {
		return err
	}
	p, err := c.newPath(mode)
	if err != nil {
		return err
	}
	var data []byte // null, as zkCli leaves it
	if len(c.args) > 1 {
		data = []byte(c.args[1])
	}
	acl := znode.OpenACL
	if len(c.args) > 2 {
		if acl, err = parseACL(c.args[2]); err != nil {
			return err
		}
	}
	made, err := c.Create(ctx, p, data, acl, mode, ttl)
	if errors.Is(err, proto.NoNode) {
		return &rewordedError{fmt.Sprintf("Node does not exist: %s; its parent %s has to be created first", p,
			p.Parent()), err}
	}
	if err != nil {
		return err
	}
	if mode.Ephemeral() {
		c.warnSessionEnds("the znode ends")
	}
	return c.printResult(of(made, nil), func() { c.print("Created %s", named(made)) })
}

// newPath is the path of a znode to be made: of a sequential one, a number comes
// behind it.
func (c *call) newPath(mode znode.CreateMode) (znode.Path, error) {
	p := znode.Path(c.args[0])
	whole := p
	if mode.Sequential() {
		whole += "1"
	}
	if err := whole.Validate(); err != nil {
		return p, fmt.Errorf("%q: %w", c.args[0], err)
	}
	return p, nil
}

// modeOf refuses what ZooKeeper's client refuses, in its words.
func modeOf(ephemeral, sequential, container, hasTTL bool, ttl int64) (znode.CreateMode, error) {
	switch {
	case container && (ephemeral || sequential):
		return 0, errors.New("-c cannot be combined with -s or -e. Containers cannot be ephemeral or sequential.")
	case hasTTL && ephemeral:
		return 0, errors.New("TTLs cannot be used with Ephemeral znodes")
	case hasTTL && container:
		return 0, errors.New("TTLs cannot be used with Container znodes")
	case hasTTL:
		if _, ok := znode.TTLOwner(ttl); !ok {
			return 0, fmt.Errorf("ttl must be positive and cannot be larger than: %d", znode.MaxTTL)
		}
		if sequential {
			return znode.ModePersistentSequentialTTL, nil
		}
		return znode.ModePersistentTTL, nil
	case ephemeral && sequential:
		return znode.ModeEphemeralSequential, nil
	case ephemeral:
		return znode.ModeEphemeral, nil
	case sequential:
		return znode.ModePersistentSequential, nil
	case container:
		return znode.ModeContainer, nil
	}
	return znode.ModePersistent, nil
}

func set(ctx context.Context, c *call) error {
	data := []byte(c.args[1])
	if c.has("base64") {
		var err error
		if data, err = base64.StdEncoding.DecodeString(c.args[1]); err != nil {
			return fmt.Errorf("-b: the data is not valid base64: %w", err)
		}
	}
	s, err := c.Set(ctx, c.path, data, c.version())
	if err != nil {
		return err
	}
	return c.done(s)
}

func deleteOne(ctx context.Context, c *call) error {
	if refusal := c.protectHBase(ctx, []znode.Path{c.path}, nil); refusal != nil {
		if _, err := c.Exists(ctx, c.path, false); errors.Is(err, proto.NoNode) {
			return err
		}
		return refusal
	}
	if err := c.Delete(ctx, c.path, c.version()); err != nil {
		return err
	}
	return c.printResult(of(c.path, nil), func() {})
}
