// SPDX-License-Identifier: Apache-2.0

package electd

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"time"
)

var (
	errOtherClock = errors.New("the time namespace of this process has another clock than that of electd")
	errHiddenBoot = errors.New("they are not on a tmpfs, and /proc does not show the boot ID")
)

// A leasePage has the fields that a view needs, as lease.h describes them. Its zero value confirms no leader.
type leasePage struct {
	Answer         uint32
	BootID         string
	Epoch          uint64
	Decree         uint64
	ValidUntil     time.Duration
	TimeNamespace  uint64
	ClockShift     time.Duration
	ShiftNamespace uint64
	// Changes whenever status.json changes in more than its times; 0 if it is unknown.
	StatusRevision uint64
}

// readPage returns the zero value for a page that is half written, or of another boot.
func (f publicFiles) readPage() (leasePage, error) {
	file, err := f.open("lease")
	if err != nil {
		return leasePage{}, err
	}
	defer file.close()
	page, err := readConsistently(file)
	if page == (leasePage{}) {
		return page, err
	}
	own, err := ownClock()
	if err != nil {
		return leasePage{}, err
	}
	// A page in memory is from this boot, even if /proc hides the boot ID, or shows a container's.
	if !page.isOfBoot(own.bootID) && !file.isInMemory() {
		if own.bootID == "" {
			return leasePage{}, errHiddenBoot
		}
		return leasePage{}, nil
	}
	if !page.hasClock(own) {
		return leasePage{}, errOtherClock
	}
	return page, nil
}

// readConsistently accepts two equal readings with an even sequence. It gives up after about 10 ms,
// because the daemon may be suspended in the middle of a write.
func readConsistently(file publicFile) (leasePage, error) {
	for tries := 0; tries < 10; tries++ {
		var readings [2][288]byte
		for i := range readings {
			if err := file.fill(readings[i][:]); err != nil {
				return leasePage{}, err
			}
		}
		sequence := binary.LittleEndian.Uint32(readings[0][8:])
		if readings[0] == readings[1] && sequence%2 == 0 {
			return parsePage(readings[0][:]), nil
		}
		time.Sleep(time.Millisecond)
	}
	return leasePage{}, nil
}

func parsePage(data []byte) leasePage {
	if string(data[:8]) != "ELECTLP1" {
		return leasePage{}
	}
	word := func(offset int) uint64 { return binary.LittleEndian.Uint64(data[offset:]) }
	return leasePage{
		Answer:         binary.LittleEndian.Uint32(data[12:]),
		BootID:         hex.EncodeToString(data[16:32]),
		Epoch:          word(32),
		Decree:         word(40),
		ValidUntil:     time.Duration(word(48)),
		TimeNamespace:  word(208),
		ClockShift:     time.Duration(word(216)),
		ShiftNamespace: word(224),
		StatusRevision: word(280),
	}
}

func (p leasePage) role() string {
	switch p.Answer {
	case 1:
		return "follower"
	case 2:
		return "leader"
	case 3:
		return "closed"
	}
	return "unsure"
}

func (p leasePage) isOfBoot(id string) bool {
	return p.BootID == strings.ReplaceAll(strings.TrimSpace(id), "-", "")
}

// hasClock reports whether electd shares the time namespace of this clock, or its offset.
func (p leasePage) hasClock(own *clock) bool {
	if own.isShiftKnown && p.ShiftNamespace == p.TimeNamespace {
		return p.ClockShift == own.shift
	}
	return p.TimeNamespace == own.namespace
}

// A clock identifies the CLOCK_BOOTTIME of a process.
type clock struct {
	// Empty if /proc hides it.
	bootID    string
	namespace uint64
	// What the time namespace adds to the clock.
	shift        time.Duration
	isShiftKnown bool
}

var knownClock atomic.Pointer[clock]

// ownClock reads /proc until it has succeeded once.
func ownClock() (*clock, error) {
	if own := knownClock.Load(); own != nil {
		return own, nil
	}
	bootID, err := readUnlessHidden("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return nil, err
	}
	offsets, err := readUnlessHidden("/proc/self/timens_offsets")
	if err != nil {
		return nil, err
	}
	_, secondLine, _ := strings.Cut(offsets, "\n")
	var name string
	var seconds, nanoseconds int64
	_, err = fmt.Sscan(secondLine, &name, &seconds, &nanoseconds)
	namespace := inodeOf("/proc/self/ns/time")
	// The offsets are those of this process's children.
	isKnown := namespace == 0 || (err == nil && inodeOf("/proc/self/ns/time_for_children") == namespace)
	own := &clock{bootID, namespace, time.Duration(seconds*1e9 + nanoseconds), isKnown}
	knownClock.Store(own)
	return own, nil
}

// readUnlessHidden fails only for a reason that may pass, such as a shortage of descriptors.
func readUnlessHidden(path string) (string, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, os.ErrPermission) {
		return "", nil
	}
	return string(text), err
}
