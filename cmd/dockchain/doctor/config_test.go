package doctor

import (
	"io/fs"
	"testing"
)

func TestSkippedConfigIsWarning(t *testing.T) {
	t.Parallel()
	lines := checkConfig(t.Context(), &Patient{ConfigSkipped: fs.ErrPermission})
	if len(lines) != 1 || lines[0].State != Warn || lines[0].Cause != fs.ErrPermission.Error() {
		t.Errorf("got %+v, want one warning with the cause", lines)
	}
}
