// SPDX-License-Identifier: Apache-2.0

package electd

import (
	"context"
	"fmt"
	"reflect"
	"time"
)

// The time between two queries while nothing would announce a change.
const pollInterval = 100 * time.Millisecond

// Follow calls onChange with the leader and the members, at once and then at each change. If
// onChange is slow, the next call skips to the newest view.
//
// The leader is nil while it is unknown, as when electd is not running. If electd hangs or is killed,
// its last answer can last until it expires. Follow continues when electd is back. It returns nil when
// ctx ends, and an error only if waiting cannot help, as when this process can use neither the socket
// nor the status files. The last view before an error never names a leader.
func Follow(ctx context.Context, onChange func(View), options ...Option) error {
	path := settingsOf(options).socket
	f := follower{path: path, onChange: onChange}
	changes := changes{path: pathBeside(path, "status.json")}
	defer changes.close()
	var log logger
	defer log.flush()
	isWaiting := false
	for ; ctx.Err() == nil; changes.sleepUntil(ctx, f.askAt) {
		err := f.query(ctx)
		if err == nil || ctx.Err() != nil {
			isWaiting = false
			continue
		}
		hadLeader := f.view.Leader != nil
		if isPermanent(err) {
			if hadLeader {
				f.forgetLeader()
			}
			return fmt.Errorf("electd: %w", err)
		}
		// The expiry of a leader may have left electd no time to reply, so only the next failure counts.
		if !isWaiting && !hadLeader {
			log.printf("waiting for electd at %s: %v", path, err)
			isWaiting = true
		}
		f.forgetLeader()
		f.askAt = time.Now().Add(pollInterval)
	}
	return nil
}

// A follower repeats the query for a view when electd replaces status.json, and when the answer
// expires. It polls while the files are not certain, as in a program that has only the socket.
type follower struct {
	path     string
	onChange func(View)
	view     View
	hasShown bool
	// The revision of status.json from which the view was made, or 0.
	revision  uint64
	expiresAt time.Time
	askAt     time.Time
	// The time between a punctual poll and the expiry. electd gets it for its reply even if a busy
	// program is late.
	replyTime time.Duration
}

func (f *follower) query(ctx context.Context) error {
	s, isCertain := followedStatus(f.path)
	if !isCertain {
		f.revision = 0
		return f.ask(ctx)
	}
	f.expiresAt = time.Now().Add(s.ValidUntil - boottime())
	f.askAt = f.expiresAt
	f.replyTime = 0
	if s.revision == 0 || s.revision != f.revision {
		f.revision = s.revision
		f.show(s.view())
	}
	return nil
}

func (f *follower) ask(ctx context.Context) error {
	sent := time.Now()
	sentBoottime := boottime()
	timeout := replyTimeout
	if f.view.Leader != nil {
		timeout = longer(f.expiresAt.Sub(sent), f.replyTime)
	}
	s, err := callGetStatus(ctx, f.path, timeout)
	if isForbidden(err) {
		s, err = publicStatus(f.path, err)
	}
	if err != nil {
		return err
	}
	view := s.view()
	f.askAt = sent.Add(pollInterval)
	if view.Leader != nil {
		validity := s.validity(sentBoottime)
		f.expiresAt = sent.Add(validity)
		f.askAt = sent.Add(shorter(validity/2, pollInterval))
		f.replyTime = f.expiresAt.Sub(f.askAt)
		// The reply may have expired while this program was busy. That matters only if it would be shown.
		if time.Until(f.expiresAt) <= 0 && !reflect.DeepEqual(view, f.view) {
			view.Leader = nil
		}
	}
	f.show(view)
	return nil
}

func (f *follower) forgetLeader() {
	f.show(View{Epoch: f.view.Epoch, Members: f.view.Members})
}

func (f *follower) show(view View) {
	if !f.hasShown || !reflect.DeepEqual(view, f.view) {
		f.hasShown = true
		f.view = view
		f.onChange(view.clone())
	}
}
