package generated

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

const root = "../../.."

// TestGeneratedCodeIsFresh generates the protobuf code into a temporary directory, and compares it with the checkout.
func TestGeneratedCodeIsFresh(t *testing.T) {
	suite.In(t, suite.Sample)
	protos, err := filepath.Abs(root + "/internal/hbase/pb")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	generate := exec.Command("go", "run", ".", protos, dir)
	generate.Dir = root + "/test/tools/generate"
	if out, err := generate.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	here, fresh := generatedFiles(t, protos), generatedFiles(t, dir)
	if len(fresh) == 0 {
		t.Fatal("nothing was generated")
	}
	for name := range fresh {
		if here[name] != fresh[name] {
			t.Errorf("internal/hbase/pb/%s is not what the .proto files give: make generate", name)
		}
		delete(here, name)
	}
	for name := range here {
		t.Errorf("internal/hbase/pb/%s has no .proto file", name)
	}
}

// generatedFiles returns the text of each generated file in a directory.
func generatedFiles(t *testing.T, dir string) map[string]string {
	t.Helper()
	files, err := filepath.Glob(dir + "/*.pb.go")
	if err != nil {
		t.Fatal(err)
	}
	texts := map[string]string{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		texts[filepath.Base(file)] = string(text)
	}
	return texts
}
