// SPDX-License-Identifier: Apache-2.0

package electd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"
)

const replyTimeout = 5 * time.Second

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
	s, err := callGetStatus(ctx, path, timeout)
	if isForbidden(err) {
		s, err = publicStatusOrUnsure(path, err)
	}
	if err == nil {
		return s, nil
	}
	if ctx.Err() != nil {
		err = ctx.Err()
	} else if errors.Is(err, errNoReply) {
		err = context.DeadlineExceeded
	}
	return status{}, noAnswer(path, err)
}

func callGetStatus(ctx context.Context, path string, timeout time.Duration) (status, error) {
	var reply struct{ Status status }
	err := connect(ctx, path, func(_ context.Context, c *connection) error {
		c.deadline = time.Now().Add(timeout)
		return c.call("GetStatus", map[string]any{}, &reply)
	})
	return reply.Status, err
}

func noAnswer(path string, err error) error {
	return fmt.Errorf("electd: no answer from %s: %w", path, err)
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
	// The page's revision if it has confirmed that status.json is unchanged, and otherwise 0.
	revision uint64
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
