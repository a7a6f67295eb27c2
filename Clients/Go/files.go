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
	longestStatus   = 16 << 20
	mostParsedFiles = 16
)

// Waiting may cure this. For example, systemd's socket belongs to root for a moment.
var errOtherOwner = errors.New("it belongs to another user than the socket")

// publicFiles are the files beside a socket, which every user may read. ../readers.json specifies what
// they yield.
type publicFiles struct {
	socket string
	// The user to whom the files must belong, or anybody could plant them beside a forwarded socket.
	// A missing socket, as during a restart, rules out no owner, because whoever could plant the files
	// could then make the socket too.
	owner     uint32
	hasSocket bool
	// Whether the socket is the one that electd makes beside its files.
	isUsualSocket bool
}

// readFiles returns a status that names no leader in every case of doubt, and whether it is as good as
// a reply of the daemon. Otherwise the caller must ask the socket, unless that is forbidden. Without
// needsTimes, the times in the result may be outdated.
//
// status.json has the details, but it can outlive its daemon, and is refreshed only a few times in a
// lease. So it names a leader only as long as the lease page confirms that leadership.
func readFiles(socket string, needsTimes bool) (s status, isCertain bool, err error) {
	files, err := filesBeside(socket)
	if err != nil {
		return status{}, false, err
	}
	return files.read(needsTimes)
}

// followedStatus is like readFiles without the times, but the socket may be missing, because a follower
// keeps the leader through a planned restart of electd.
func followedStatus(socket string) (s status, isCertain bool) {
	files, err := filesBeside(socket)
	if err != nil {
		return status{}, false
	}
	if !files.hasSocket {
		files.isUsualSocket = hasUsualName(socket)
	}
	s, isCertain, _ = files.read(false)
	return s, isCertain
}

func hasUsualName(socket string) bool { return filepath.Base(socket) == "electd.sock" }

func (f publicFiles) read(needsTimes bool) (s status, isCertain bool, err error) {
	var began time.Duration
	for {
		s, page, err := f.readBoth(needsTimes)
		if err != nil {
			return status{}, false, err
		}
		if !page.isOfBoot(s.BootID) {
			s.MembersUntil = 0
		}
		s.ValidUntil = s.confirmedUntil(page)
		now := boottime()
		if now < s.ValidUntil {
			return s, f.isUsualSocket && page.Decree == s.Decree, nil
		}
		// An answer that has expired during the reading may show only that this process was paused.
		if s.ValidUntil <= began {
			s.Leader = ""
			return s, false, nil
		}
		began = now
	}
}

// readBoth skips status.json if the page shows that only its times have changed, because a view with a
// leader needs none of them.
func (f publicFiles) readBoth(needsTimes bool) (s status, page leasePage, err error) {
	if !needsTimes {
		if page, err = f.readPage(); err != nil {
			return s, page, err
		}
		parsedLock.Lock()
		last := parsedFiles[f.socket]
		parsedLock.Unlock()
		isUnchanged := last.revision != 0 && last.revision == page.StatusRevision
		if s = last.status; isUnchanged && s.Leader != "" && s.hasAnswerOf(page) && s.Decree == page.Decree {
			// systemd deletes the file when electd has failed.
			file, err := f.open("status.json")
			if err == nil {
				file.close()
			}
			s.revision = last.revision
			return s, page, err
		}
	}
	// electd writes the page first. In this order, the page is never older than the file.
	if s, err = f.readStatus(page.StatusRevision); err == nil {
		page, err = f.readPage()
	}
	return s, page, err
}

// publicStatus answers from the files after the socket has refused this process. The error wraps the
// refusal only if waiting cannot help.
func publicStatus(socket string, refused error) (status, error) {
	s, _, err := readFiles(socket, true)
	if err != nil {
		return status{}, unusable(err, refused)
	}
	if s.hasExited {
		return status{}, fmt.Errorf("it is not running here: status.json says '%s'", s.Cause)
	}
	return s, nil
}

// publicStatusOrUnsure is like publicStatus, but has no leader and no members after a failure of electd,
// when systemd has deleted status.json. It is for a single query, because a follower keeps the last
// members.
func publicStatusOrUnsure(socket string, refused error) (status, error) {
	s, err := publicStatus(socket, refused)
	if !errors.Is(err, os.ErrNotExist) {
		return s, err
	}
	if files, socketErr := filesBeside(socket); socketErr == nil {
		if page, _ := files.readPage(); page != (leasePage{}) {
			return status{Epoch: page.Epoch, Decree: page.Decree}, nil
		}
	}
	return s, err
}

func unusable(err, refused error) error {
	if errors.Is(err, os.ErrPermission) || errors.Is(err, errOtherClock) || errors.Is(err, errHiddenBoot) {
		return fmt.Errorf("cannot use the status files (%v), and cannot %w", err, refused)
	}
	return fmt.Errorf("cannot use the status files (%w), and cannot %v", err, refused)
}

func pathBeside(socket, name string) string {
	directory, _ := filepath.Split(socket)
	return directory + name
}

func (f publicFiles) open(name string) (publicFile, error) {
	path := pathBeside(f.socket, name)
	file, err := openUntrusted(path)
	if err == nil && f.hasSocket && file.owner != f.owner {
		file.close()
		return publicFile{}, &os.PathError{Op: "open", Path: path, Err: errOtherOwner}
	}
	return file, err
}

// readStatus also notes the revision that the lease page had before this call, unless that is 0.
func (f publicFiles) readStatus(revision uint64) (status, error) {
	file, err := f.open("status.json")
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
	return parseStatus(f.socket, data, revision)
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
	s.hasExited = s.Leader == "" && (s.Cause == "stopped" || s.Cause == "removed")
	if len(parsedFiles) > mostParsedFiles {
		parsedFiles = map[string]parsedFile{}
	}
	parsedFiles[socket] = parsedFile{data, s, revision}
	return s, nil
}

func (s status) hasAnswerOf(page leasePage) bool {
	return page.role() == s.Role && page.Epoch == s.Epoch && page.isOfBoot(s.BootID)
}

func (s status) confirmedUntil(page leasePage) time.Duration {
	if s.hasExited || !s.hasAnswerOf(page) {
		return 0
	}
	if s.Leader == "" {
		return s.RefreshBy
	}
	if page.Decree == s.Decree {
		return page.ValidUntil
	}
	// Do not extend a file of an earlier decree, or a daemon that cannot replace it would publish old
	// labels forever.
	return shorter(page.ValidUntil, s.ValidUntil)
}
