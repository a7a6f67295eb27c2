// SPDX-License-Identifier: Apache-2.0

package electd

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
	"time"
)

const reconnectDelay = 100 * time.Millisecond

var errNoReply = errors.New("it does not reply")

// A connection makes Varlink calls: JSON objects that each end with a NUL byte.
type connection struct {
	socket net.Conn
	reader *bufio.Reader
	// When reads stop waiting; zero for never.
	deadline time.Time
}

// Read times out only if nothing has arrived. A plain socket does not even look once its deadline
// has passed, so a busy program would miss a reply that came in time.
func (c *connection) Read(buffer []byte) (int, error) {
	c.socket.SetReadDeadline(c.deadline)
	count, err := c.socket.Read(buffer)
	if errors.Is(err, os.ErrDeadlineExceeded) && hasInput(c.socket) {
		c.socket.SetReadDeadline(time.Time{})
		return c.socket.Read(buffer)
	}
	return count, err
}

func (c *connection) call(method string, parameters map[string]any, result any) error {
	if err := c.send(map[string]any{"method": "io.electd." + method, "parameters": parameters}); err != nil {
		return err
	}
	return c.receive(result)
}

// state sends a name of SetReady that describes the program instead of its health, and gets no reply.
func (c *connection) state(name, detail string) error {
	report := map[string]any{"name": name, "ready": true}
	if detail != "" {
		report["reason"] = detail
	}
	return c.send(map[string]any{"method": "io.electd.SetReady", "parameters": report, "oneway": true})
}

func (c *connection) send(call map[string]any) error {
	message, err := json.Marshal(call)
	if err != nil {
		return err
	}
	_, err = c.socket.Write(append(message, 0))
	return err
}

func (c *connection) receive(result any) error {
	message, err := c.reader.ReadBytes(0)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return errNoReply
	}
	if err != nil {
		return fmt.Errorf("the connection has ended: %w", err)
	}
	var reply struct {
		Error      string
		Parameters json.RawMessage
	}
	if err := json.Unmarshal(message[:len(message)-1], &reply); err != nil {
		return err
	}
	if reply.Error != "" {
		return refusal{reply.Error, string(reply.Parameters)}
	}
	return json.Unmarshal(reply.Parameters, result)
}

// A refusal is an error reply of electd.
type refusal struct{ name, details string }

func (r refusal) Error() string { return r.name + " " + r.details }

// isPermanent reports whether trying again is useless without an operator's help.
func isPermanent(err error) bool {
	var r refusal
	return isForbidden(err) || (errors.As(err, &r) && r.name != "io.electd.Busy")
}

// isForbidden reports whether this process may not use the socket, or any Unix socket.
func isForbidden(err error) bool {
	return errors.Is(err, os.ErrPermission) || errors.Is(err, syscall.EAFNOSUPPORT)
}

// A link is a connection that is made again whenever it ends. It does not depend on the caller's
// context, because it must stay open while the work stops.
type link struct {
	cancel context.CancelFunc
	closed chan struct{}
}

func (l *link) close() {
	l.cancel()
	<-l.closed
}

type session func(context.Context, *connection) error

// keepConnected runs the session on each new connection, and tells onError why it has ended.
func keepConnected(path string, run session, onError func(context.Context, error)) *link {
	ctx, cancel := context.WithCancel(context.Background())
	l := &link{cancel, make(chan struct{})}
	go func() {
		defer close(l.closed)
		for ctx.Err() == nil {
			if err := connect(ctx, path, run); ctx.Err() == nil {
				onError(ctx, err)
			}
			sleep(ctx, reconnectDelay)
		}
	}()
	return l
}

func sleep(ctx context.Context, span time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(span):
	}
}

func howToGetAccess(path string) string {
	group := missingGroup(path)
	if group == "" {
		return "check the group and the mode of the socket and its directories, " +
			"and whether SELinux or AppArmor confines this program"
	}
	if group == "root" {
		return "only the group 'root' may use it, so run this program as root"
	}
	return fmt.Sprintf("add this user to the group '%s' and log in again, "+
		"or give the service SupplementaryGroups=%[1]s", group)
}

func connect(ctx context.Context, path string, run session) error {
	socket, err := new(net.Dialer).DialContext(ctx, "unix", path)
	if errors.Is(err, os.ErrPermission) {
		return fmt.Errorf("%w; %s", err, howToGetAccess(path))
	}
	if isForbidden(err) {
		return fmt.Errorf("%w; add AF_UNIX to RestrictAddressFamilies= of this service", err)
	}
	if err != nil {
		return err
	}
	defer socket.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		<-ctx.Done()
		socket.Close() // interrupts a read
	}()
	c := &connection{socket: socket}
	c.reader = bufio.NewReader(c)
	return run(ctx, c)
}

// A grant is a reply to KeepHold, or the error that came instead. Its durations count from the
// moment when the call was sent, so they are right however late the reply is read.
type grant struct {
	err       error
	state     string
	epoch     uint64
	sent      time.Time
	workFor   time.Duration
	endWithin time.Duration
}

// keepHolding calls KeepHold again and again. Closing the link lets go of the leadership.
// Each connection begins with introduce.
func keepHolding(path string, introduce func(*connection) error, grants chan<- grant) *link {
	deliver := func(ctx context.Context, g grant) {
		select {
		case grants <- g:
		case <-ctx.Done():
		}
	}
	return keepConnected(path, func(ctx context.Context, c *connection) error {
		// This tells electd whether a relay is in between, whose end would not be the end of the work.
		if err := c.state("Hold=socket", fileIdentity(path)); err != nil {
			return err
		}
		if err := introduce(c); err != nil {
			return err
		}
		for wasGranted := false; ; {
			var reply struct {
				State     string
				Epoch     uint64
				WorkFor   int64 `json:"work_for_ms"`
				EndWithin int64 `json:"end_within_ms"`
			}
			sent := time.Now()
			if err := c.call("KeepHold", map[string]any{}, &reply); err != nil {
				return err
			}
			// The wait for the first grant may have used up its time. The second one follows at once.
			// After "lost", that wait begins again.
			isFirst := !wasGranted
			wasGranted = reply.State != "lost"
			if isFirst && reply.State == "held" {
				continue
			}
			deliver(ctx, grant{
				state:     reply.State,
				epoch:     reply.Epoch,
				sent:      sent,
				workFor:   time.Duration(reply.WorkFor) * time.Millisecond,
				endWithin: time.Duration(reply.EndWithin) * time.Millisecond,
			})
		}
	}, func(ctx context.Context, err error) {
		deliver(ctx, grant{err: err})
	})
}
