------------------------------- MODULE Lease -------------------------------
(* SPDX-License-Identifier: Apache-2.0                                      *)
(*                                                                          *)
(* The lease: time added to the chain of decrees. Sources/PROTOCOL.md says  *)
(* why it is safe.                                                          *)
(*                                                                          *)
(* Time passes for all nodes at once (Tick), but each clock may run faster  *)
(* or slower (Rates). Timers count down, so time needs no bound, and "at    *)
(* the moment of use" (R16) is every moment.                                *)
EXTENDS Chain

CONSTANTS
    Lengths,    (* the possible lengths of a grant, on the voter's clock    *)
    Share(_),   (* how much of it the leader counts, from sending, on its own
                   clock. Safe: Share(g) <= g * (slowest rate) / (fastest)  *)
    Rates,      (* by how much a clock may move in one Tick                 *)
    Leavers,    (* the nodes that may release a lease                       *)
    Reigning    (* "no", or what node 1 begins with: "promised": all nodes
                   have promised ballot 1; "granted": nodes 1 and 2 have also
                   granted a lease, longer than all later ones; "deposed":
                   see InitDeposed                                          *)

VARIABLES
    grant,      (* the node that the voter is bound to, and for how long    *)
    holdoff,    (* how long the hold-off after a start still lasts (R7)     *)
    released,   (* the owner released its ballots up to this one (R18)      *)
    beat,       (* beat[b][g]: what is left of Share(g) since the newest
                   Heartbeat or Accept under b for a grant of g was sent, on
                   the clock of its owner. Older ones need no variable,
                   because they cannot do more than the newest one          *)
    ack,        (* ack[b][x]: how long the newest reply of x under b counts *)
    owed,       (* the same for replies that wait for the disk of x (R4)    *)
    page        (* how long the lease page of an ended run is valid (R5 d)  *)

timers == <<grant, holdoff, released, beat, ack, owed, page>>
vars == <<chain, timers>>

Free == [to |-> 0, left |-> 0]
NoAcks == [b \in Ballots |-> [x \in Node |-> 0]]
Least == CHOOSE g \in Lengths : \A h \in Lengths : g <= h

(* Shares for a configuration: the whole grant if all clocks run alike, one *)
(* unit less otherwise.                                                     *)
Whole(g) == g
LessOne(g) == g - 1
ShareOf(g) == IF Mut = "tooLong" THEN Share(g) + 1 ELSE Share(g)

(* A later start: decree 1 names node 1, and all nodes have promised its    *)
(* ballot 1, on disk. Some may have just granted it a lease, longer than    *)
(* any that the next decree or run asks for.                                *)
Granters == IF Reigning = "granted" THEN {1, 2} ELSE {}
Old == Max(Lengths) + 1
InitReigning ==
    /\ rec = [x \in Node |-> [Empty EXCEPT !.decided = Root, !.promised = 1,
                                          !.longest = IF x \in Granters THEN Old ELSE 0]]
    /\ disk = rec
    /\ mine = [x \in Node |-> IF x = 1 THEN {1} ELSE {}]
    /\ out = [x \in Node |-> {}]
    /\ msgs = [k \in Kinds |->
           IF k = "promise" THEN { [t |-> "promise", b |-> 1, slot |-> 2, from |-> x,
                                    acc |-> Nothing] : x \in Node }
           ELSE {}]
    /\ up = 1..Names
    /\ crashes = 0

(* Another later start: nodes 2 and 3 have chosen node 2 as the only voter, *)
(* and only node 2 knows it. Old and new majorities need not meet (R14).    *)
InitDeposed ==
    LET c == Append(Root, [leader |-> 2, epoch |-> 2, voters |-> {2}])
        sent == {[t |-> "promise", b |-> 2, slot |-> 2, from |-> 2, acc |-> Nothing],
                 [t |-> "accept", b |-> 2, c |-> c]}
                \cup { [t |-> "accepted", b |-> 2, c |-> c, from |-> x] : x \in {2, 3} }
    IN  /\ rec = << [Empty EXCEPT !.decided = Root],
                    [Empty EXCEPT !.decided = c, !.promised = 2],
                    [Empty EXCEPT !.decided = Root, !.promised = 2,
                                  !.accepted = [b |-> 2, c |-> c]] >>
        /\ disk = rec
        /\ mine = << {}, {2}, {} >>
        /\ out = [x \in Node |-> {}]
        /\ msgs = [k \in Kinds |-> { m \in sent : m.t = k }]
        /\ up = 1..Names
        /\ crashes = 0

LeaseInit ==
    /\ CASE Reigning = "no" -> Init [] Reigning = "deposed" -> InitDeposed [] OTHER -> InitReigning
    /\ grant = [x \in Node |-> IF x \in Granters THEN [to |-> 1, left |-> Old] ELSE Free]
    /\ holdoff = [x \in Node |-> 0]
    /\ released = [x \in Node |-> 0]
    /\ beat = [b \in Ballots |-> [g \in Lengths |-> 0]]
    /\ ack = [b \in Ballots |-> [x \in Node |->
           IF b = 1 /\ x \in Granters THEN Share(Old) ELSE 0]]
    /\ owed = NoAcks
    /\ page = [p \in Node |-> 0]

More(a, b) == IF a > b THEN a ELSE b
Less(left, by) == IF left > by THEN left - by ELSE 0

(****************************************************************************)
(* The voter.                                                               *)
(****************************************************************************)
(* R8: stickiness on Prepare, Accept, Heartbeat and the own candidacy.    P *)
(* must be a voter of the decree. In slot 1 nothing is granted yet.         *)
Serve(x, P) ==
    /\ Slot(x) > 0 => P \in Last(rec[x].decided).voters
    /\ grant[x].left > 0 => grant[x].to = P
    /\ holdoff[x] > 0 => Owner(rec[x].promised) = P

(* R18: a released ballot grants nothing.                                   *)
IsReleased(x, b) == b <= released[x] /\ Owner(b) = Owner(released[x])

(* The longest lease that a crash can make x forget, once it has granted g. *)
(* A longer one of old days is over if all that x has granted, in this run  *)
(* or before, ends within g from now: a start from now on need not wait     *)
(* longer (hazard 10). `low` is what the code lowers it to, if it does.     *)
IsOver(x, g) == Mut = "forgetsLonger" \/ (grant[x].left <= g /\ holdoff[x] <= g)
Longest(x, g, low) ==
    IF IsOver(x, g) /\ low < rec[x].longest THEN More(low, g) ELSE More(rec[x].longest, g)

(* The same, written. The write of a shorter length may end at any time, at *)
(* the latest here: so a longer grant never rests on what was there before. *)
Remembered(x, g, low) ==
    IF Mut = "restsOnOldWrite" /\ g > rec[x].longest THEN rec[x].longest
    ELSE Longest(x, g, low)

(* R15: x is bound to the owner of b for g from now on. A shorter grant to  *)
(* the same owner does not shorten a longer one, and does not end the       *)
(* hold-off, because the forgotten grant may have been longer (R7).         *)
GrantTo(x, b, g) ==
    [to |-> Owner(b),
     left |-> IF grant[x].to = Owner(b) /\ Mut # "shorterCounts" THEN More(grant[x].left, g)
              ELSE g]

(* The reply counts for what is left of the share since the owner of b      *)
(* asked. It waits for the disk if its record does (R4).                    *)
Grant(x, b, g, atOnce) ==
    /\ grant' = [grant EXCEPT ![x] = GrantTo(x, b, g)]
    /\ holdoff' = [holdoff EXCEPT ![x] = IF Mut = "grantEndsHoldoff" THEN 0 ELSE @]
    /\ IF atOnce THEN ack' = [ack EXCEPT ![b][x] = More(@, beat[b][g])] /\ UNCHANGED owed
       ELSE owed' = [owed EXCEPT ![b][x] = More(@, beat[b][g])] /\ UNCHANGED ack
    /\ UNCHANGED <<released, beat, page>>

(* Whether a grant under b would change anything.                           *)
Renews(x, b, g) ==
    \/ grant[x] # GrantTo(x, b, g) \/ rec[x].longest # Remembered(x, g, Least)
    \/ ack[b][x] < beat[b][g] /\ owed[b][x] < beat[b][g]

(* No reply waits for the write of a shorter length, because the longer one *)
(* on disk makes a start wait longer.                                       *)
AtOnce(x, r, fields) ==
    Eager \/ OnDisk(x, [r EXCEPT !.longest = More(@, disk[x].longest)], fields)

(* R11: an Accept is also a heartbeat of the slot before.                   *)
AcceptAndGrant(x, m, g, low) ==
    /\ MayAccept(x, m)
    /\ Lean => rec[x].accepted # [b |-> m.b, c |-> m.c] \/ (Slot(x) > 0 /\ Renews(x, m.b, g))
    /\ Serve(x, Owner(m.b)) \/ Mut = "prepareAcceptUnbound"
    /\ LET grants == Slot(x) > 0 /\ ~IsReleased(x, m.b) IN
       /\ Accept(x, m, IF grants THEN Remembered(x, g, low) ELSE rec[x].longest)
       /\ IF grants THEN Grant(x, m.b, g, AtOnce(x, rec'[x], {"promised", "accepted", "longest"}))
          ELSE UNCHANGED timers

(* R15: usually b = promised, and nothing is written. A higher ballot is    *)
(* written first, because the hold-off (R7) rests on it.                    *)
Hear(x, m, low) ==
    /\ x \in up
    /\ m.slot = Slot(x)
    /\ m.b >= rec[x].promised \/ Mut = "grantLower"
    /\ IsVoter(x) \/ IsFutureVoter(x, m.b)
    /\ Lean => m.b # rec[x].promised \/ Renews(x, m.b, m.g)
    /\ Serve(x, Owner(m.b))
    /\ ~IsReleased(x, m.b)
    /\ LET r == [rec[x] EXCEPT
                     !.promised = More(@, m.b),
                     !.longest = Remembered(x, m.g, low)]
       IN  /\ Answer(x, r, {"promised", "longest"}, {})
           /\ Grant(x, m.b, m.g, AtOnce(x, r, {"promised", "longest"}))
    /\ UNCHANGED <<mine, up, crashes>>

(* R18: only for a voter that has promised no other node and no higher      *)
(* ballot since.                                                            *)
HearRelease(x, m) ==
    /\ x \in up
    /\ Owner(rec[x].promised) = Owner(m.b) /\ rec[x].promised <= m.b
    /\ Lean => grant[x] # Free \/ holdoff[x] # 0 \/ released[x] # m.b
    /\ grant' = [grant EXCEPT ![x] = Free]
    /\ holdoff' = [holdoff EXCEPT ![x] = 0]
    /\ released' = [released EXCEPT ![x] = IF Mut = "releaseReuse" THEN 0 ELSE m.b]
    /\ UNCHANGED <<chain, beat, ack, owed, page>>

(****************************************************************************)
(* The leader.                                                              *)
(****************************************************************************)
(* R14 (i): a majority of V promised b for the slot after d or an earlier   *)
(* one, and no node of that majority reported an older value for it.        *)
IsClear(b, d, V) ==
    IsMajority(Unbound(b, Len(d) + 1) \cap V, V)

(* R14 (ii): how long the grants of a majority of V under b still last.     *)
Backed(b, V) ==
    Max({0} \cup { k \in {ack[b][x] : x \in V} : IsMajority({ x \in V : ack[b][x] >= k }, V) })

(* How long p may lead by the decree d, with its ballots of this run.       *)
WorthBy(p, d) ==
    LET V == Last(d).voters
        backed == { b \in mine[p] : Backed(b, V) > 0 }
        counts(b) == Mut = "leadUnprepared" \/ IsClear(b, d, V)
    IN  IF Last(d).leader # p THEN 0
        ELSE Max({0} \cup { Backed(b, V) : b \in { a \in backed : counts(a) } })

(* R14: only the newest decree that p knows counts.                         *)
Worth(p) ==
    IF Slot(p) = 0 THEN 0
    ELSE IF Mut = "deposedKeeps" THEN
        Max({ WorthBy(p, SubSeq(rec[p].decided, 1, s)) : s \in 1..Slot(p) })
    ELSE WorthBy(p, rec[p].decided)

(* p leads by a ballot of this run, or because the page of its last run     *)
(* still says so.                                                           *)
Leads(p) == p \in up /\ (page[p] > 0 \/ Worth(p) > 0)

(* R15: only under the newest ballot of the run, after phase 1.             *)
HeartbeatOf(i, g) == [t |-> "heartbeat", b |-> Newest(i), slot |-> Slot(i), g |-> g]
MayBeat(i, g) ==
    /\ i \in up /\ mine[i] # {} /\ IsVoter(i)
    /\ Lean => beat[Newest(i)][g] < ShareOf(g) \/ HeartbeatOf(i, g) \notin msgs.heartbeat
    /\ Prepared(i, Newest(i)) # {} \/ Mut = "leadUnprepared"

Heartbeat(i, g) ==
    /\ MayBeat(i, g)
    /\ msgs' = Sent({HeartbeatOf(i, g)})
    /\ beat' = [beat EXCEPT ![Newest(i)][g] = ShareOf(g)]
    /\ UNCHANGED <<rec, disk, mine, out, up, crashes>>
    /\ UNCHANGED <<grant, holdoff, released, ack, owed, page>>

(* The ballots that p has given up count nothing, even if replies still     *)
(* arrive. `waiting` are the replies that still wait for a disk. (A later   *)
(* run may take such a ballot again only if nothing was ever sent under it: *)
(* R3, R4.)                                                                 *)
CountsNoMore(p, waiting) ==
    /\ beat' = [b \in Ballots |-> IF Owner(b) = p THEN [g \in Lengths |-> 0] ELSE beat[b]]
    /\ ack' = [b \in Ballots |-> IF Owner(b) = p THEN [x \in Node |-> 0] ELSE ack[b]]
    /\ owed' = [b \in Ballots |-> IF Owner(b) = p THEN [x \in Node |-> 0] ELSE waiting[b]]

(* R18: p drops its lease and all its ballots first, and then sends         *)
(* Release. It names no ballot that is not on its disk, because after a     *)
(* crash the next run could take that one again. Promises of earlier runs   *)
(* of p to itself are released as well.                                     *)
Release(p) ==
    /\ p \in up \cap Leavers
    /\ LET owned == { b \in mine[p] \cup {disk[p].promised} :
                          b > 0 /\ Owner(b) = p /\ b <= disk[p].promised }
           m == [t |-> "release", b |-> Max(owned)]
       IN  /\ owned # {} /\ m \notin msgs.release
           /\ msgs' = Sent({m})
    /\ page' = [page EXCEPT ![p] = 0]
    /\ IF Mut = "releaseReuse" THEN UNCHANGED <<mine, beat, ack, owed>>
       ELSE mine' = [mine EXCEPT ![p] = {}] /\ CountsNoMore(p, owed)
    /\ UNCHANGED <<rec, disk, out, up, crashes>>
    /\ UNCHANGED <<grant, holdoff, released>>

(* Only in a mutation: Release leaves before the lease is dropped.          *)
ReleaseFirst(p) ==
    /\ Mut = "releaseFirst"
    /\ p \in up /\ mine[p] # {}
    /\ msgs' = Sent({[t |-> "release", b |-> Newest(p)]})
    /\ UNCHANGED <<rec, disk, mine, out, up, crashes, timers>>

(****************************************************************************)
(* The chain's actions, with what they do to the lease.                     *)
(****************************************************************************)
StandIfFree(i, b) ==
    /\ Stand(i, b, rec[i].longest)
    /\ Serve(i, i)
    /\ UNCHANGED timers

PromiseIfFree(x, m) ==
    /\ Promise(x, m, rec[x].longest)
    /\ Serve(x, Owner(m.b)) \/ Mut = "prepareAcceptUnbound"
    /\ UNCHANGED timers

ProposeAndAsk(i, b, g) ==
    /\ Propose(i, b)
    /\ beat' = [beat EXCEPT ![b][g] = ShareOf(g)]
    /\ UNCHANGED <<grant, holdoff, released, ack, owed, page>>

(* R12, R14: in the same step the lease stops resting on the old decree.    *)
(* R6: grants stay as they are.                                             *)
Withdraw(x) ==
    /\ page' = [page EXCEPT ![x] = 0]
    /\ UNCHANGED <<grant, holdoff, released, beat, ack, owed>>

(* R7: a start. Grants are forgotten, and `promised` tells who can hold     *)
(* one. R5 (b, d): the page shows only what is on disk, and stays valid     *)
(* until its own end. Its lease may rest on a newer decree of that epoch.   *)
Restart(x) ==
    /\ Crash(x)
    /\ grant' = [grant EXCEPT ![x] = Free]
    /\ released' = [released EXCEPT ![x] = 0]
    /\ holdoff' = [holdoff EXCEPT ![x] = IF Mut = "noHoldoff" THEN 0 ELSE disk[x].longest]
    /\ page' = [page EXCEPT ![x] =
           IF disk[x].decided # Blank /\ Last(disk[x].decided).epoch = Last(rec[x].decided).epoch
           THEN More(@, Worth(x)) ELSE 0]
    /\ CountsNoMore(x, [b \in Ballots |-> [owed[b] EXCEPT ![x] = 0]])

LeaseSync(x) ==
    /\ Sync(x)
    /\ ack' = [b \in Ballots |-> [ack[b] EXCEPT ![x] = More(@, owed[b][x])]]
    /\ owed' = [b \in Ballots |-> [owed[b] EXCEPT ![x] = 0]]
    /\ UNCHANGED <<grant, holdoff, released, beat, page>>

(****************************************************************************)
(* Time.                                                                    *)
(****************************************************************************)
(* The clock of node x moves by e[x]. The timers of a voter use its own     *)
(* clock, and those of a leader the leader's.                               *)
Elapse(e) ==
    /\ grant' = [x \in Node |->
           IF grant[x].left > e[x] THEN [grant[x] EXCEPT !.left = @ - e[x]] ELSE Free]
    /\ holdoff' = [x \in Node |-> Less(holdoff[x], e[x])]
    /\ beat' = [b \in Ballots |-> [g \in Lengths |-> Less(beat[b][g], e[Owner(b)])]]
    /\ ack' = [b \in Ballots |-> [x \in Node |-> Less(ack[b][x], e[Owner(b)])]]
    /\ owed' = [b \in Ballots |-> [x \in Node |-> Less(owed[b][x], e[Owner(b)])]]
    /\ page' = [p \in Node |-> Less(page[p], e[p])]
    /\ UNCHANGED <<chain, released>>

Tick == \E e \in [Node -> Rates] : Elapse(e) /\ timers' # timers

(****************************************************************************)
(* All actions. An Accept may ask for any length, as a heartbeat may: the   *)
(* first lease of a new leader lasts until its first heartbeat is answered. *)
(****************************************************************************)
LeaseAct ==
    \/ \E x \in up :
           \/ LeaseSync(x) \/ Restart(x) \/ Release(x) \/ ReleaseFirst(x)
           \/ \E m \in msgs.prepare : PromiseIfFree(x, m)
           \/ \E m \in msgs.accept  : \E g \in Lengths : AcceptAndGrant(x, m, g, Least)
           \/ \E m \in msgs.decided : Learn(x, m) /\ Withdraw(x)
           \/ \E m \in msgs.heartbeat : Hear(x, m, Least)
           \/ \E m \in msgs.release : HearRelease(x, m)
    \/ \E b \in Ballots : 
           \/ StandIfFree(Owner(b), b)
           \/ \E g \in Lengths : ProposeAndAsk(Owner(b), b, g)
    \/ \E b \in Ballots : \E i \in IF Mut = "acceptedBroadcast" THEN up ELSE {Owner(b)} :
           Choose(i, b) /\ Withdraw(i)

Send ==
    \E i \in up :
        \/ \E g \in Lengths : Heartbeat(i, g)
        \/ PrepareNext(i) /\ UNCHANGED timers

IsQuiet == Lean => \A i \in up : ~MayPrepare(i) /\ \A g \in Lengths : ~MayBeat(i, g)

LeaseNext == Send \/ (IsQuiet /\ (Tick \/ LeaseAct))

LeaseSpec == LeaseInit /\ [][LeaseNext]_vars

(****************************************************************************)
(* What must hold, beside the chain's own.                                  *)
(****************************************************************************)
(* There is never more than one leader at a moment of true time.            *)
OneLease == Cardinality({ p \in up : Leads(p) }) <= 1

=============================================================================
