// SPDX-License-Identifier: Apache-2.0

package electd

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"
)

const (
	pollInterval    = 100 * time.Millisecond
	longestStatus   = 16 << 20
	mostParsedFiles = 16
)

// currentStatus returns the status if the files are as good as a reply of the daemon. In every case of
// doubt, the caller must ask the socket. Unless it needsTimes, those in the result may be outdated.
func currentStatus(socket string, needsTimes bool) (s status, isCurrent bool) {
	// Without the check of the owner, anybody could plant files beside a forwarded socket.
	owner, isSocket := socketOwner(socket)
	if !isSocket || filepath.Base(socket) != "electd.sock" {
		return s, false
	}
	page, err := readPage(socket, &owner)
	if err != nil {
		return s, false
	}
	if !needsTimes {
		if s, isUnchanged := unchangedStatus(socket, owner, page); isUnchanged {
			return s, true
		}
	}
	s, err = readStatus(socket, &owner, page.StatusRevision)
	return s, err == nil && s.isConfirmedBy(page)
}

// unchangedStatus returns the last status without reading the file, if it names a leader, and the page
// shows that only its times have changed.
func unchangedStatus(socket string, owner uint32, page leasePage) (s status, isUnchanged bool) {
	parsedLock.Lock()
	last := parsedFiles[socket]
	parsedLock.Unlock()
	if last.status.Leader == "" || last.revision == 0 || last.revision != page.StatusRevision {
		return s, false
	}
	// systemd deletes the file when electd has failed.
	file, err := openBeside(socket, "status.json", &owner)
	if err != nil {
		return s, false
	}
	file.close()
	return last.status, last.status.isConfirmedBy(page)
}

func (s status) isConfirmedBy(page leasePage) bool {
	if s.hasExited() || !s.hasAnswerOf(page) || page.Decree != s.Decree {
		return false
	}
	if s.Leader == "" {
		return boottime() < s.RefreshBy
	}
	return boottime() < page.ValidUntil
}

// publicStatus answers from the files that every user may read, after the socket has refused this
// process. The result names no leader in every case of doubt. The error wraps the refusal only if
// waiting cannot help.
//
// status.json has the details, but it can outlive its daemon, and is refreshed only a few times in a
// lease. So it names a leader only as long as the lease page confirms that leadership.
func publicStatus(socket string, refused error) (status, error) {
	for {
		began := boottime()
		// electd writes the page first. In this order, the page is never older than the file.
		s, err := lastStatus(socket)
		if err != nil {
			return status{}, unusable(err, refused)
		}
		if s.hasExited() {
			return status{}, fmt.Errorf("it is not running here: status.json says '%s'", s.Cause)
		}
		page, err := readPage(socket, nil)
		if err != nil {
			return status{}, unusable(err, refused)
		}
		if !page.isOfBoot(s.BootID) {
			s.MembersUntil = 0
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

// publicStatusOrUnsure is like publicStatus, but has no leader and no members after a failure of electd,
// when systemd has deleted status.json. It is for a single query, because a follower keeps the last
// members.
func publicStatusOrUnsure(socket string, refused error) (status, error) {
	s, err := publicStatus(socket, refused)
	if !errors.Is(err, os.ErrNotExist) {
		return s, err
	}
	page, pageErr := readPage(socket, nil)
	if pageErr != nil || page == (leasePage{}) {
		return s, err
	}
	return status{Epoch: page.Epoch, Decree: page.Decree}, nil
}

func unusable(err, refused error) error {
	if errors.Is(err, os.ErrPermission) || errors.Is(err, errOtherClock) || errors.Is(err, errHiddenBoot) {
		return fmt.Errorf("cannot use the status files (%v), and cannot %w", err, refused)
	}
	return fmt.Errorf("cannot use the status files (%w), and cannot %v", err, refused)
}

// openBeside opens a file in the socket's directory. It must belong to owner, unless that is nil.
func openBeside(socket, name string, owner *uint32) (publicFile, error) {
	directory, _ := filepath.Split(socket)
	file, err := openUntrusted(directory + name)
	if err == nil && owner != nil && file.owner != *owner {
		file.close()
		return publicFile{}, os.ErrPermission
	}
	return file, err
}

// lastStatus returns the contents of status.json, however old they are. Its maps and slices are shared.
func lastStatus(socket string) (status, error) { return readStatus(socket, nil, 0) }

// readStatus is like lastStatus. It also notes the revision that the lease page had before this call.
func readStatus(socket string, owner *uint32, revision uint64) (status, error) {
	file, err := openBeside(socket, "status.json", owner)
	if err != nil {
		return status{}, err
	}
	defer file.close()
	if file.size > longestStatus {
		return status{}, errors.New("status.json is too long")
	}
	data := make([]byte, file.size)
	if err := file.fill(data); err != nil {
		return status{}, err
	}
	return parseStatus(socket, data, revision)
}

type parsedFile struct {
	data     []byte
	status   status
	revision uint64
}

var (
	parsedLock sync.Mutex
	// The last status.json beside each socket. Only its bytes identify it, because inodes are reused.
	parsedFiles = map[string]parsedFile{}
)

func parseStatus(socket string, data []byte, revision uint64) (status, error) {
	parsedLock.Lock()
	defer parsedLock.Unlock()
	if last, exists := parsedFiles[socket]; exists && bytes.Equal(last.data, data) {
		if revision != 0 {
			last.revision = revision
			parsedFiles[socket] = last
		}
		return last.status, nil
	}
	var s status
	if err := json.Unmarshal(data, &s); err != nil {
		return status{}, err
	}
	if len(parsedFiles) > mostParsedFiles {
		parsedFiles = map[string]parsedFile{}
	}
	parsedFiles[socket] = parsedFile{data, s, revision}
	return s, nil
}

func (s status) hasExited() bool {
	return s.Leader == "" && (s.Cause == "stopped" || s.Cause == "removed")
}

func (s status) hasAnswerOf(page leasePage) bool {
	return page.role() == s.Role && page.Epoch == s.Epoch && page.isOfBoot(s.BootID)
}

func (s status) confirmedUntil(page leasePage) time.Duration {
	if !s.hasAnswerOf(page) {
		return 0
	}
	if page.Decree == s.Decree {
		return page.ValidUntil
	}
	// Do not extend a file of an earlier decree, or a daemon that cannot replace it would publish old
	// labels forever.
	return shorter(page.ValidUntil, s.ValidUntil)
}
