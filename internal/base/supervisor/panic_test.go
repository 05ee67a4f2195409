package supervisor

import "testing"

func TestOwnTestsAreRecognised(t *testing.T) {
	if !inOwnTest() {
		t.Error("inOwnTest() = false; want true, or tests would not notice a recovered panic")
	}
}
