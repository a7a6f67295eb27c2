// SPDX-License-Identifier: Apache-2.0

package electd

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"
)

var (
	errOtherClock = errors.New("the time namespace of this process has another clock than that of electd")
	errHiddenBoot = errors.New("they are not on a tmpfs, and /proc does not show the boot ID")
)

// A leasePage has the layout of docs/lease-page.adoc. Its zero value confirms no leader.
type leasePage struct {
	Magic          [8]byte
	Sequence       uint32
	Answer         uint32
	BootID         [16]byte
	Epoch          uint64
	Decree         uint64
	ValidUntil     time.Duration
	_              [152]byte
	TimeNamespace  uint64
	ClockShift     time.Duration
	ShiftNamespace uint64
}

// readPage returns the zero value for a page that is half written, or of another boot.
func readPage(path string) (leasePage, error) {
	file, err := openUntrusted(path)
	if err != nil {
		return leasePage{}, err
	}
	defer file.Close()
	page, err := readConsistently(file)
	if err != nil || string(page.Magic[:]) != "ELECTLP1" {
		return leasePage{}, err
	}
	// A page in memory is from this boot, even if /proc hides the boot ID, or shows a container's.
	if !isInMemory(file) {
		id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
		if err != nil {
			return leasePage{}, errHiddenBoot
		}
		if !page.isOfBoot(string(id)) {
			return leasePage{}, nil
		}
	}
	if !page.hasOwnClock() {
		return leasePage{}, errOtherClock
	}
	return page, nil
}

// readConsistently accepts two equal readings with an even sequence. It gives up after about 10 ms,
// because the daemon may be suspended in the middle of a write.
func readConsistently(file *os.File) (leasePage, error) {
	var page leasePage
	for tries := 0; tries < 10; tries++ {
		var readings [2][256]byte
		for i := range readings {
			if _, err := file.ReadAt(readings[i][:], 0); err != nil {
				return leasePage{}, err
			}
		}
		err := binary.Read(bytes.NewReader(readings[0][:]), binary.LittleEndian, &page)
		if readings[0] == readings[1] && page.Sequence%2 == 0 {
			return page, err
		}
		time.Sleep(time.Millisecond)
	}
	return leasePage{}, nil
}

func (p leasePage) role() string {
	switch p.Answer {
	case 1:
		return "follower"
	case 2:
		return "leader"
	}
	return "unsure"
}

func (p leasePage) isOfBoot(id string) bool {
	return hex.EncodeToString(p.BootID[:]) == strings.ReplaceAll(strings.TrimSpace(id), "-", "")
}

// hasOwnClock reports whether electd shares the time namespace of this process, or its offset.
func (p leasePage) hasOwnClock() bool {
	namespace := inodeOf("/proc/self/ns/time")
	if shift, isKnown := clockShift(namespace); isKnown && p.ShiftNamespace == p.TimeNamespace {
		return p.ClockShift == shift
	}
	return p.TimeNamespace == namespace
}

// clockShift returns what the time namespace of this process adds to CLOCK_BOOTTIME.
func clockShift(namespace uint64) (shift time.Duration, isKnown bool) {
	if namespace == 0 {
		return 0, true
	}
	text, _ := os.ReadFile("/proc/self/timens_offsets")
	_, secondLine, _ := strings.Cut(string(text), "\n")
	var clock string
	var seconds, nanoseconds int64
	_, err := fmt.Sscan(secondLine, &clock, &seconds, &nanoseconds)
	// The file shows the namespace of this process's children.
	isKnown = err == nil && inodeOf("/proc/self/ns/time_for_children") == namespace
	return time.Duration(seconds*1e9 + nanoseconds), isKnown
}
