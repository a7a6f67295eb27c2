// SPDX-License-Identifier: Apache-2.0

package electd

import "context"

// A MemberDetail is a member with what a program needs to decide whether it should get work.
type MemberDetail struct {
	Member
	// Role is "voter", "observer" or "witness". A witness usually runs no applications.
	Role string
	// Drained is true while an operator has taken the member out of service.
	Drained bool
}

// A MemberList has the members in one revision of the cluster's state.
type MemberList struct {
	// Decree is the number of that revision. Hosts with the same decree have the same list.
	Decree uint64
	// IsCurrent is false if this host has lost contact with the leader, so that the list may be outdated.
	IsCurrent bool
	Members   []MemberDetail
}

// GetMembers returns the members for a program that divides work among them. It asks in the same way
// as [GetView].
func GetMembers(ctx context.Context, options ...Option) (MemberList, error) {
	path := settingsOf(options).socket
	if s, isCertain, _ := readFiles(path, true); isCertain && ctx.Err() == nil {
		// Under a leader, electd may have renewed the list since it wrote the file.
		if list := s.memberList(); list.IsCurrent || s.Leader == "" {
			return list, nil
		}
	}
	s, err := askForStatus(ctx, path, replyTimeout)
	return s.memberList(), err
}

func (s status) memberList() MemberList {
	left := s.MembersUntil - boottime()
	// On another clock than electd's, an expired list can seem to last longer than a lease.
	isPlausible := s.Leader != "" || left.Milliseconds() <= s.Settings.Lease
	list := MemberList{Decree: s.Decree, IsCurrent: left > 0 && isPlausible}
	for i, member := range s.view().Members {
		list.Members = append(list.Members, MemberDetail{member, s.Members[i].Role, s.Members[i].Drained})
	}
	return list
}
