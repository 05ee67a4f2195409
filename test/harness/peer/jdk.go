package peer

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

// ErrNoJava means that a suitable JDK or Maven is missing, and could not be installed.
var ErrNoJava = errors.New("the demo and the tests need Maven, and a JDK from 17 to 21")

// suitableJava matches the output of java -fullversion. HBase 2 and its Hadoop do not start on Java 25.
var suitableJava = regexp.MustCompile(`version "(17|18|19|20|21)\b`)

// EnsureJava puts a suitable JDK first on this process's PATH, and makes sure that mvn is there, too. As root on
// Debian, it installs what is missing. Otherwise the error says what to run.
func EnsureJava(ctx context.Context, progress Progress) error {
	var missing []string
	if findJDK(ctx, jdkPlaces()) == "" {
		missing = append(missing, "default-jdk-headless")
	}
	if len(missingPrograms("mvn")) > 0 {
		missing = append(missing, "maven")
	}
	if len(missing) > 0 {
		if err := aptInstall(ctx, progress, missing...); err != nil {
			return fmt.Errorf("%w: %w", ErrNoJava, err)
		}
	}
	bin := findJDK(ctx, jdkPlaces())
	if bin == "" {
		return fmt.Errorf("%w: install openjdk-21-jdk-headless, or set JAVA_HOME", ErrNoJava)
	}
	return errors.Join(
		os.Setenv("PATH", bin+":"+strings.TrimPrefix(os.Getenv("PATH"), bin+":")),
		os.Setenv("LC_ALL", "C.UTF-8"), // without a locale, Java's arguments, file names and output are ASCII
	)
}

// jdkPlaces returns patterns for the directories that may have javac, in the order of preference.
func jdkPlaces() []string {
	return append(filepath.SplitList(os.Getenv("PATH")), os.ExpandEnv("$JAVA_HOME/bin"), "/usr/lib/jvm/*/bin",
		"/Library/Java/JavaVirtualMachines/*/Contents/Home/bin", "/opt/homebrew/opt/openjdk*/bin",
		os.ExpandEnv("$HOME/.sdkman/candidates/java/*/bin"))
}

// findJDK returns the directory with the programs of the first suitable JDK, or "".
func findJDK(ctx context.Context, places []string) string {
	for _, place := range places {
		links, _ := filepath.Glob(filepath.Join(place, "javac")) // a malformed pattern matches nothing
		for _, link := range links {
			javac, err := filepath.EvalSymlinks(link) // the java beside the link may be another one
			bin := filepath.Dir(javac)
			if err == nil && suitableJava.Match(toolVersion(ctx, filepath.Join(bin, "java"), "-fullversion")) {
				return bin
			}
		}
	}
	return ""
}

// toolVersion returns what a program prints for a flag, or nothing if the program is missing. Include it in the cache
// key of anything that the program builds.
func toolVersion(ctx context.Context, program, flag string) []byte {
	out, _ := exec.CommandContext(ctx, program, flag).CombinedOutput()
	return out
}
