// SPDX-License-Identifier: Apache-2.0

package electd

import (
	"context"
	"fmt"
	"net"
	"reflect"
	"time"
)

const (
	replyTimeout      = 5 * time.Second
	shortestRefresh   = 20 * time.Millisecond
	shortestReplyTime = 100 * time.Millisecond
)

// A Member is a host of the cluster.
type Member struct {
	Name string
	// Host is the first address without electd's port, ready for [net.JoinHostPort].
	Host   string
	Labels map[string]string
	// Up is false once the cluster has declared the member down.
	Up bool
	// IsLocal is true for the host on which this program runs.
	IsLocal bool
}

// A View is the cluster as this host knows it.
type View struct {
	// Leader is nil while the leader is unknown. Epoch and Members are then the last known ones.
	Leader  *Member
	Epoch   uint64
	Members []Member
}

// GetView returns the leader and the members. Any user may call it, and a server can do so at each
// request, because it usually reads only electd's status files. If those have expired, it asks electd,
// and fails if that is not running, or has not replied after 5 s or when ctx ends.
// With [Wait], it waits for a leader first.
func GetView(ctx context.Context, options ...Option) (View, error) {
	settings := settingsOf(options)
	s, isCertain, err := readFiles(settings.socket, false)
	switch {
	case ctx.Err() != nil:
		return View{}, noAnswer(settings.socket, ctx.Err())
	case settings.wait > 0 && (!isCertain || s.Leader == ""):
		s, err = waitForLeader(ctx, settings.socket, settings.wait)
	case !isCertain:
		s, err = askForStatus(ctx, settings.socket, replyTimeout)
	}
	if s.Leader != "" {
		noteLeader(settings.socket)
	}
	return s.view(), err
}

// askForStatus asks the socket, or reads the status files if the socket is forbidden.
func askForStatus(ctx context.Context, path string, timeout time.Duration) (status, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var reply struct{ Status status }
	err := connect(ctx, path, func(_ context.Context, c *connection) error {
		return c.call("GetStatus", map[string]any{}, &reply)
	})
	if isForbidden(err) {
		reply.Status, err = publicStatusOrUnsure(path, err)
	}
	if err == nil {
		return reply.Status, nil
	}
	if ctx.Err() != nil {
		err = ctx.Err()
	}
	return status{}, noAnswer(path, err)
}

func noAnswer(path string, err error) error {
	return fmt.Errorf("electd: no answer from %s: %w", path, err)
}

// Follow calls onChange with the leader and the members, at once and then at each change. If
// onChange is slow, the next call skips to the newest view.
//
// The leader is nil while it is unknown, which includes an electd that has not started, is gone, or
// hangs until its answer expires. Follow continues when electd is back. It returns nil when ctx
// ends, and an error only if waiting cannot help, as when this process can use neither the socket nor
// the status files. The last view before an error never names a leader.
func Follow(ctx context.Context, onChange func(View), options ...Option) error {
	path := settingsOf(options).socket
	f := follower{path: path, onChange: onChange, replyTime: shortestReplyTime}
	var log logger
	defer log.flush()
	isWaiting := false
	for {
		err := connect(ctx, path, f.watch)
		if isForbidden(err) {
			f.refused = err
		}
		if f.refused != nil && ctx.Err() == nil {
			err = f.poll(ctx)
		}
		switch {
		case ctx.Err() != nil:
			return nil
		case isPermanent(err):
			if f.view.Leader != nil {
				f.show(View{Epoch: f.view.Epoch, Members: f.view.Members})
			}
			return fmt.Errorf("electd: %w", err)
		case err != nil:
			if !isWaiting {
				log.printf("waiting for electd at %s: %v", path, err)
			}
			f.show(View{Epoch: f.view.Epoch, Members: f.view.Members})
			sleep(ctx, reconnectDelay)
		}
		isWaiting = err != nil
	}
}

type follower struct {
	path      string
	onChange  func(View)
	view      View
	hasShown  bool
	expiresAt time.Time
	// The time that electd gets to renew the answer, even if a busy program asks late.
	replyTime time.Duration
	// Why the socket was forbidden. The files then stand in for it until a connection succeeds, and so
	// also bridge a planned restart, during which the socket may be missing.
	refused error
}

// poll gets one view from the public files, and returns when it is time to read them again.
func (f *follower) poll(ctx context.Context) error {
	s, err := publicStatus(f.path, f.refused)
	if err != nil {
		return err
	}
	f.show(s.view())
	left := pollInterval
	if s.Leader != "" {
		left = s.ValidUntil - boottime()
	}
	f.expiresAt = time.Now().Add(left)
	sleep(ctx, shorter(left, pollInterval))
	return nil
}

// watch gets one view, and returns when it is time to ask again: at the next event, or after half of
// the answer's time, because renewals of the lease are not events. Each view has its own connection,
// so that a slow reader never gets one that has waited in the socket.
func (f *follower) watch(_ context.Context, c *connection) error {
	f.refused = nil
	sent := time.Now()
	sentBoottime := boottime()
	if err := c.send(map[string]any{"method": "io.electd.Watch", "more": true}); err != nil {
		return err
	}
	timeout := replyTimeout
	if f.view.Leader != nil {
		timeout = longer(time.Until(f.expiresAt), f.replyTime)
	}
	c.deadline = time.Now().Add(timeout)
	var reply struct{ Status status }
	if err := c.receive(&reply); err != nil {
		return err
	}
	view := reply.Status.view()
	c.deadline = sent.Add(replyTimeout)
	if view.Leader != nil {
		validity := reply.Status.validity(sentBoottime)
		f.expiresAt = sent.Add(validity)
		f.replyTime = longer(validity/2, shortestReplyTime)
		c.deadline = sent.Add(longer(validity/2, shortestRefresh))
		// The reply may have expired while this program was busy. That matters only if it would be shown.
		if !reflect.DeepEqual(view, f.view) && time.Until(f.expiresAt) <= 0 && !reply.Status.isRenewed(f.path) {
			view.Leader = nil
		}
	}
	f.show(view)
	c.reader.Peek(1)
	return nil
}

func (f *follower) show(view View) {
	if !f.hasShown || !reflect.DeepEqual(view, f.view) {
		f.hasShown = true
		f.view = view
		f.onChange(view.clone())
	}
}

// clone returns a view that the caller may modify, for example by sorting its members.
func (v View) clone() View {
	result := View{Epoch: v.Epoch}
	if v.Leader != nil {
		leader := v.Leader.clone()
		result.Leader = &leader
	}
	for _, member := range v.Members {
		result.Members = append(result.Members, member.clone())
	}
	return result
}

func (m Member) clone() Member {
	labels := make(map[string]string, len(m.Labels))
	for key, value := range m.Labels {
		labels[key] = value
	}
	m.Labels = labels
	return m
}

// status has the fields of electd-status(5) that the queries need.
type status struct {
	Self          string
	Role          string
	Cause         string
	Leader        string
	LeaderAddress string            `json:"leader_address"`
	LeaderLabels  map[string]string `json:"leader_labels"`
	Epoch         uint64
	Decree        uint64
	BootID        string        `json:"boot_id"`
	ValidUntil    time.Duration `json:"valid_until_boottime_ns"`
	RefreshBy     time.Duration `json:"refresh_by_boottime_ns"`
	MembersUntil  time.Duration `json:"members_until_boottime_ns"`
	Settings      struct {
		Lease int64 `json:"lease_ms"`
	}
	Members []struct {
		Name      string
		Addresses []string
		Labels    map[string]string
		Up        bool
		Role      string
		Drained   bool
	}
	// Whether status.json was the daemon's last word. A withdrawn leader looks the same, if its decree
	// has removed a member.
	hasExited bool
}

func (s status) view() View {
	member := func(name string, addresses []string, labels map[string]string, up bool) Member {
		m := Member{Name: name, Labels: labels, Up: up, IsLocal: name == s.Self}
		if len(addresses) > 0 {
			m.Host, _, _ = net.SplitHostPort(addresses[0])
		}
		return m.clone()
	}
	view := View{Epoch: s.Epoch}
	if s.Leader != "" {
		leader := member(s.Leader, []string{s.LeaderAddress}, s.LeaderLabels, true)
		view.Leader = &leader
	}
	if len(s.Members) > 0 {
		view.Members = make([]Member, 0, len(s.Members))
	}
	for _, m := range s.Members {
		view.Members = append(view.Members, member(m.Name, m.Addresses, m.Labels, m.Up))
	}
	return view
}

// validity returns how long the answer is valid, counted from the call. A container can have another
// boot clock than electd. The result is then impossible, and one lease stands in for it.
func (s status) validity(sentBoottime time.Duration) time.Duration {
	lease := time.Duration(s.Settings.Lease) * time.Millisecond
	if span := s.ValidUntil - sentBoottime; 0 < span && span < lease {
		return span
	}
	return lease
}

// isRenewed reports whether status.json shows that this leadership lasts. Another reply could expire
// again before a busy program reads it.
func (s status) isRenewed(socket string) bool {
	latest, err := lastStatus(socket)
	if err != nil {
		return false
	}
	left := latest.ValidUntil - boottime()
	isSame := latest.BootID == s.BootID && latest.Epoch == s.Epoch && latest.Leader == s.Leader
	return isSame && 0 < left && left.Milliseconds() < s.Settings.Lease
}

func shorter(a, b time.Duration) time.Duration {
	if a < b {
		return a
	}
	return b
}

func longer(a, b time.Duration) time.Duration {
	if a > b {
		return a
	}
	return b
}
