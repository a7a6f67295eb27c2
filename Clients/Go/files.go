// SPDX-License-Identifier: Apache-2.0

package electd

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"
)

const (
	pollInterval  = 100 * time.Millisecond
	longestStatus = 16 << 20
)

// publicStatus answers from the files that every user may read, after the socket has refused this
// process. The result names no leader in every case of doubt. The error wraps the refusal only if
// waiting cannot help.
//
// status.json has the details, but it outlives its daemon, and is refreshed only a few times in a
// lease. So it names a leader only as long as the lease page confirms that leadership.
func publicStatus(socket string, refused error) (status, error) {
	for {
		began := boottime()
		// electd writes the page first. In this order, the page is never older than the file.
		s, err := lastStatus(socket)
		if err != nil {
			return status{}, unusable(err, refused)
		}
		if s.Leader == "" && (s.Cause == "stopped" || s.Cause == "removed") {
			return status{}, fmt.Errorf("it is not running here: status.json says '%s'", s.Cause)
		}
		page, err := readPage(filepath.Join(filepath.Dir(socket), "lease"))
		if err != nil {
			return status{}, unusable(err, refused)
		}
		s.ValidUntil = s.confirmedUntil(page)
		if boottime() < s.ValidUntil {
			return s, nil
		}
		// An answer that has expired during the reading may show only that this process was paused.
		if s.ValidUntil <= began {
			s.Leader = ""
			return s, nil
		}
	}
}

func unusable(err, refused error) error {
	if errors.Is(err, os.ErrPermission) || errors.Is(err, errOtherClock) || errors.Is(err, errHiddenBoot) {
		return fmt.Errorf("cannot use the status files (%v), and cannot %w", err, refused)
	}
	return fmt.Errorf("cannot use the status files (%w), and cannot %v", err, refused)
}

// lastStatus returns the contents of status.json, however old they are.
func lastStatus(socket string) (status, error) {
	var s status
	file, err := openUntrusted(filepath.Join(filepath.Dir(socket), "status.json"))
	if err != nil {
		return s, err
	}
	defer file.Close()
	// Reading at an offset fails for a FIFO, instead of blocking.
	err = json.NewDecoder(io.NewSectionReader(file, 0, longestStatus)).Decode(&s)
	return s, err
}

func (s status) confirmedUntil(page leasePage) time.Duration {
	if page.role() != s.Role || page.Epoch != s.Epoch || !page.isOfBoot(s.BootID) {
		return 0
	}
	if page.Decree == s.Decree {
		return page.ValidUntil
	}
	// Do not extend a file of an earlier decree, or a daemon that cannot replace it would publish old
	// labels forever.
	return shorter(page.ValidUntil, s.ValidUntil)
}
