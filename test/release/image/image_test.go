package image

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// image is the container image of this checkout.
type image struct {
	*testing.T
	name string
	data string // holds the containers' data directories
}

func build(t *testing.T) *image {
	t.Helper()
	peer.NeedsContainers(t)
	i := &image{t, fmt.Sprintf("localhost/hquorum-test:%d", os.Getpid()), peer.Folder(t)} // unique to this run
	if err := peer.BuildImage(t.Context(), i.name, func(line string) { t.Log(line) }); err != nil {
		t.Fatal(err)
	}
	peer.EndWith(t, func() error { return remove("rmi", i.name) })
	return i
}

func (i *image) podman(args ...string) string {
	i.Helper()
	out, err := peer.Podman(i.Context(), func(line string) { i.Log(line) }, args...)
	if err != nil {
		i.Fatal(err)
	}
	return out
}

// container is a container that can be replaced by a new one with the same data.
type container struct {
	*image
	name, folder, listen, admin string
	env                         map[string]string
}

func (i *image) container(name string, env map[string]string) *container {
	i.Helper()
	c := &container{i, fmt.Sprintf("hquorum-test-%d-%s", os.Getpid(), name), filepath.Join(i.data, name), peer.FreeAddress(i), peer.FreeAddress(i), env}
	if err := os.Mkdir(c.folder, 0o700); err != nil {
		i.Fatal(err)
	}
	if err := os.Chown(c.folder, 65532, 65532); err != nil {
		i.Fatal(err)
	}
	peer.EndWith(i.T, func() error { return remove("rm", "--time=0", c.name) })
	return c
}

// remove removes an image or a container when its test has ended.
func remove(what string, args ...string) error {
	_, err := peer.Podman(context.Background(), nil, append([]string{what, "--force"}, args...)...)
	return err
}

func (c *container) start() {
	c.Helper()
	args := []string{
		"run", "--detach", "--replace", "--name=" + c.name, "--read-only", "--cap-drop=all", "--volume=" + c.folder + ":/var/lib/hquorum",
		"--env=HQUORUM_LISTEN=" + c.listen, "--env=HQUORUM_ADMIN_LISTEN=" + c.admin, "--env=HQUORUM_ADMIN=http://" + c.admin,
	}
	for name, value := range c.env {
		args = append(args, "--env="+name+"="+value)
	}
	c.podman(append(args, c.image.name)...)
}

// awaitHealthy waits until the image's own health check passes.
func (c *container) awaitHealthy() {
	c.Helper()
	ctx, cancel := context.WithTimeout(c.Context(), time.Minute)
	defer cancel()
	for {
		_, err := peer.Podman(ctx, nil, "healthcheck", "run", c.name)
		if err == nil {
			return
		}
		if timeouts.Sleep(ctx, 200*time.Millisecond) != nil {
			c.Fatalf("%v: %s", err, c.podman("logs", c.name))
		}
	}
}

// TestDataSurvivesItsContainer checks that the data survives when a container is killed and replaced by a new one.
func TestDataSurvivesItsContainer(t *testing.T) {
	suite.In(t, suite.Packages)
	c := build(t).container("one", nil)
	c.start()
	c.awaitHealthy()
	if who := c.podman("top", c.name, "user"); strings.Contains(who, "root") {
		t.Errorf("it runs as %s", who)
	}
	client := peer.Client(t, c.listen, 10*time.Second)
	if _, err := client.Create("/mine", []byte("kept"), 0, zk.WorldACL(zk.PermAll)); err != nil {
		t.Fatal(err)
	}
	c.podman("kill", c.name)
	c.start()
	c.awaitHealthy()
	if data, _, err := client.Get("/mine"); err != nil || string(data) != "kept" {
		t.Errorf("%q, %v", data, err)
	}
}

// TestClusterServesWhileContainersAreReplaced checks that a cluster keeps serving while its containers are replaced one
// at a time.
func TestClusterServesWhileContainersAreReplaced(t *testing.T) {
	suite.In(t, suite.Packages, suite.Sample)
	i := build(t)
	var members []string
	for n := range 3 {
		members = append(members, fmt.Sprintf("n%d=%s", n, peer.FreeAddress(t)))
	}
	secret := []byte(rand.Text() + rand.Text())
	var all []*container
	for n := range members {
		name := fmt.Sprint("n", n)
		c := i.container(name, map[string]string{
			"HQUORUM_NAME": name, "HQUORUM_MEMBERS": strings.Join(members, ","),
			"HQUORUM_SECRET_FILE": "/var/lib/hquorum/secret",
		})
		file := filepath.Join(c.folder, "secret")
		peer.Need(t, os.WriteFile(file, secret, 0o600))
		peer.Need(t, os.Chown(file, 65532, 65532))
		c.start()
		all = append(all, c)
	}
	for _, c := range all {
		c.awaitHealthy()
	}
	client := peer.Client(t, all[0].listen, 10*time.Second)
	if _, err := client.Create("/mine", []byte("kept"), 0, zk.WorldACL(zk.PermAll)); err != nil {
		t.Fatal(err)
	}
	for n, c := range all {
		c.podman("stop", "--time=30", c.name)
		other := peer.Client(t, all[(n+1)%3].listen, 10*time.Second)
		if _, err := other.Set("/mine", []byte(c.name), -1); err != nil {
			t.Errorf("without %s: %v", c.name, err)
		}
		c.start()
		c.awaitHealthy()
	}
}
