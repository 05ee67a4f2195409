package deploy

import (
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"go.yaml.in/yaml/v3"

	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/member/peers"
)

// effective is what a server would make of an environment and a file.
func effective(t *testing.T, environment map[string]string, file string) config.Options {
	t.Helper()
	var o config.Options
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	o.Register(set)
	known := map[string]bool{}
	set.VisitAll(func(f *pflag.Flag) { known[input.EnvName(f.Name)] = true })
	for name := range environment {
		if strings.HasPrefix(name, "HQUORUM_") && !known[name] {
			t.Errorf("%s is no option", name)
		}
	}
	look := func(name string) (string, bool) { v, ok := environment[name]; return v, ok }
	if _, err := (config.Sources{File: file, Getenv: look}).Fill(set); err != nil {
		t.Fatal(err)
	}
	if err := o.Check(); err != nil {
		t.Fatal(err)
	}
	return o
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestExampleFile: the file in the archive is understood, and so are the members that it
// has as comments.
func TestExampleFile(t *testing.T) {
	if o := effective(t, nil, "hquorum.yaml"); o.DataDir != "/var/lib/hquorum" {
		t.Errorf("data in %q, not where the unit lets it write", o.DataDir)
	}
	blocks := strings.Split(read(t, "hquorum.yaml"), "\n\n")
	for i, cluster := range []bool{true, false} {
		var lines []string
		for l := range strings.Lines(blocks[2+i]) {
			if l = strings.TrimPrefix(l, "# "); strings.Contains(l, ": ") || strings.HasPrefix(l, "  - ") || strings.HasSuffix(l, ":\n") {
				lines = append(lines, l)
			}
		}
		path := filepath.Join(t.TempDir(), "hquorum.yaml")
		if err := os.WriteFile(path, []byte(strings.Join(lines, "")), 0o600); err != nil {
			t.Fatal(err)
		}
		o := effective(t, nil, path)
		if cluster && len(o.Member.List) != 3 || !cluster && len(o.External.Endpoints) != 3 {
			t.Errorf("block %d: %+v", 2+i, o)
		}
	}
}

func TestEnvironmentFile(t *testing.T) {
	names := regexp.MustCompile(`(?m)^# (HQUORUM_[A-Z0-9_]+)=`).FindAllStringSubmatch(read(t, "systemd/hquorum.env"), -1)
	if len(names) < 3 {
		t.Fatalf("found %v", names)
	}
	all := map[string]string{}
	for _, n := range names {
		all[n[1]] = ""
	}
	effective(t, all, "")
}

// image is the environment that the Dockerfile sets.
func image(t *testing.T) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, m := range regexp.MustCompile(`(HQUORUM_[A-Z0-9_]+)=(\S+)`).FindAllStringSubmatch(read(t, "docker/Dockerfile"), -1) {
		all[m[1]] = m[2]
	}
	if len(all) < 3 {
		t.Fatalf("found %v", all)
	}
	return all
}

func TestImage(t *testing.T) {
	o := effective(t, image(t), "")
	if o.DataDir != "/var/lib/hquorum" || o.AdminListen != "127.0.0.1:8080" {
		t.Errorf("%+v: not the volume, or not where the health check asks", o)
	}
}

func TestCompose(t *testing.T) {
	var c struct {
		Services map[string]struct {
			Hostname    string
			Environment map[string]string
			Secrets     []string
		}
	}
	if err := yaml.Unmarshal([]byte(read(t, "docker/compose.yaml")), &c); err != nil {
		t.Fatal(err)
	}
	if len(c.Services) != 3 {
		t.Fatalf("%d services", len(c.Services))
	}
	for name, s := range c.Services {
		environment := image(t)
		for k, v := range s.Environment {
			environment[k] = v
		}
		o := effective(t, environment, "")
		member(t, o, s.Hostname, name)
		if len(s.Secrets) != 1 || o.Member.SecretFile != "/run/secrets/"+s.Secrets[0] {
			t.Errorf("%s reads %s, want its secret of %v", name, o.Member.SecretFile, s.Secrets)
		}
	}
}

func TestStatefulSet(t *testing.T) {
	var s struct {
		Spec struct {
			Replicas    int
			ServiceName string `yaml:"serviceName"`
			Template    struct {
				Spec struct {
					Containers []struct {
						Env []struct{ Name, Value string }
					}
				}
			}
		}
	}
	if err := yaml.Unmarshal([]byte(read(t, "kubernetes/statefulset.yaml")), &s); err != nil {
		t.Fatal(err)
	}
	environment := image(t)
	for _, e := range s.Spec.Template.Spec.Containers[0].Env {
		if e.Name == "HQUORUM_NAME" {
			e.Value = "hquorum-1"
		}
		environment[e.Name] = e.Value
	}
	o := effective(t, environment, "")
	member(t, o, "hquorum-1", "hquorum-1")
	if len(o.Member.List) != s.Spec.Replicas || !strings.HasSuffix(o.Member.List[1], "."+s.Spec.ServiceName) {
		t.Errorf("the members are %v, want %d of %s", o.Member.List, s.Spec.Replicas, s.Spec.ServiceName)
	}

	var told struct{ Data map[string]string }
	if err := yaml.Unmarshal([]byte(read(t, "kubernetes/configmap.yaml")), &told); err != nil {
		t.Fatal(err)
	}
	var hosts []string
	for _, host := range o.Member.List {
		hosts = append(hosts, host+".$(NAMESPACE).svc:"+told.Data["ZOOKEEPER_CLIENT_PORT"])
	}
	if all := strings.Join(hosts, ","); told.Data["ZOOKEEPER_HOSTS"] != all || told.Data["ZOOKEEPER"] != all || !strings.HasSuffix(o.Listen[0], ":"+told.Data["ZOOKEEPER_CLIENT_PORT"]) {
		t.Errorf("clients are told %v, and the members are %s", told.Data, all)
	}
}

// member checks that a machine finds itself among three members by its host name, before DNS knows it.
func member(t *testing.T, o config.Options, hostname, want string) {
	t.Helper()
	list, err := peers.ParseList(o.Member.List)
	if err != nil {
		t.Fatal(err)
	}
	own, err := list.Find(peers.Machine{Hostname: hostname, Resolve: func(string) []net.IP { return nil }}, "")
	if err != nil || own.Name != want || len(list) != 3 || o.DataDir != "/var/lib/hquorum" {
		t.Errorf("%s is %q of %v in %s, %v; want %s of three, on the volume", hostname, own.Name, list, o.DataDir, err, want)
	}
}
