------------------------------- MODULE Chain -------------------------------
(* SPDX-License-Identifier: Apache-2.0                                      *)
(*                                                                          *)
(* The chain of decrees: Paxos with one open slot at a time. Time and       *)
(* leases are in the module Lease, which adds its own conditions to these   *)
(* actions. R-numbers are the rules of Sources/PROTOCOL.md.                 *)
(*                                                                          *)
(* A decree names the decree before it by its digest, and so its whole      *)
(* past. Here a decree simply IS its past: a sequence of states. Its slot   *)
(* is the length of the sequence, and "one chain" means that two chosen     *)
(* decrees of the same length are equal.                                    *)
(*                                                                          *)
(* Messages are never removed from `msgs`. A lost message is one that no    *)
(* node receives, and duplicated, late or reordered messages need no action *)
(* of their own.                                                            *)
EXTENDS Naturals, Sequences, FiniteSets, TLC

CONSTANTS
    Names,      (* how many names there are: 1..Names                       *)
    Spares,     (* how many of them, the last ones, are not founders: they
                   take part once a decree makes them voters                *)
    Wipes,      (* how often the disk of each name may be lost              *)
    Ballots,    (* the ballots that may be taken, see Owner                 *)
    MaxSlot,    (* no decree is proposed above this slot                    *)
    MaxCrash,   (* how many crashes there may be, of all nodes together     *)
    Mortal,     (* the names that may crash, or lose their disk             *)
    VoterSets,  (* the sets of voters that a new decree may have, in addition
                   to the voters before                                     *)
    Transfers,  (* whether a proposer may name another node as the leader   *)
    Founded,    (* whether all nodes know decree 1 from the start           *)
    Rejoin,     (* "join" or "bootstrap": what a host with a new disk does  *)
    Eager,      (* TRUE: a reply and the write that it rests on are one step;
                   FALSE: the reply waits in `out` for the write            *)
    Lean,       (* TRUE: steps that change nothing are left out, and messages
                   are sent before anything else happens. No behaviour is
                   lost, because a message only adds possibilities          *)
    Mut         (* the rule that is switched off, or "none"                 *)

(****************************************************************************)
(* Nodes. R2: an identity is a name and an incarnation. Identity i has the  *)
(* name ((i-1) mod Names) + 1; after the disk is lost, i + Names is the     *)
(* next identity on the same host. R3: a ballot is a number, and the        *)
(* identities own them in turns, so the order is total.                     *)
(****************************************************************************)
Node == 1..(Names * (1 + Wipes))
Name(i) == ((i - 1) % Names) + 1
Founders == 1..(Names - Spares)
Owner(b) == ((b - 1) % (Names * (1 + Wipes))) + 1

Blank == <<>>                         (* no decree                          *)
Nothing == [b |-> 0, c |-> Blank]     (* nothing accepted                   *)
Last(c) == c[Len(c)]
Front(c) == SubSeq(c, 1, Len(c) - 1)
Max(S) == CHOOSE k \in S : \A l \in S : l <= k
IsMajority(Q, V) == Q \subseteq V /\ 2 * Cardinality(Q) > Cardinality(V)

(* The first decree, if the model does not begin with the founding.         *)
Root == << [leader |-> 1, epoch |-> 1, voters |-> Founders] >>

VARIABLES
    rec,      (* in memory. decided: the newest decree known to be chosen;
                 promised: lower ballots are refused; accepted: (ballot,
                 decree) for the slot after `decided`; longest: the longest
                 lease ever granted (R7)                                    *)
    disk,     (* the same record as it was written last (R4)                *)
    mine,     (* the ballots of this run; a restart forgets them (R3)       *)
    out,      (* replies that wait for the disk (R4); empty if Eager        *)
    msgs,     (* all messages ever sent, by kind                            *)
    up,       (* the running identities, one for each name                  *)
    crashes   (* the number of crashes so far                               *)

chain == <<rec, disk, mine, out, msgs, up, crashes>>

Empty == [decided |-> Blank, promised |-> 0, accepted |-> Nothing, longest |-> 0]

Kinds == {"prepare", "promise", "accept", "accepted", "decided", "heartbeat", "release"}
Sent(M) == IF M = {} THEN msgs ELSE [k \in Kinds |-> msgs[k] \cup { m \in M : m.t = k }]

Init ==
    /\ rec = [x \in Node |-> IF Founded THEN [Empty EXCEPT !.decided = Root] ELSE Empty]
    /\ disk = rec
    /\ mine = [x \in Node |-> {}]
    /\ out = [x \in Node |-> {}]
    /\ msgs = [k \in Kinds |-> {}]
    /\ up = 1..Names
    /\ crashes = 0

Slot(x) == Len(rec[x].decided)
Newest(i) == Max(mine[i])
(* R11: a voter of the newest decree; in slot 1 a founder.                  *)
IsVoter(x) == Slot(x) > 0 /\ x \in Last(rec[x].decided).voters
(* R24: x votes by the next decree, as it was proposed under b.             *)
IsFutureVoter(x, b) ==
    /\ Slot(x) > 0
    /\ \E m \in msgs.accept : m.b = b /\ Len(m.c) = Slot(x) + 1 /\ x \in Last(m.c).voters
(* R10, R20: only a state directory that the operator prepared can found.   *)
IsFounder(x) == Slot(x) = 0 /\ (x \in Founders \/ Rejoin = "bootstrap")
(* The voters that decide this decree: those of the decree before (R12).    *)
Choosers(c) == IF Len(c) = 1 THEN Last(c).voters ELSE c[Len(c) - 1].voters

(****************************************************************************)
(* Durability.                                                              *)
(****************************************************************************)
(* Whether these fields of the record r are on the disk of x.               *)
OnDisk(x, r, fields) == \A f \in fields : r[f] = disk[x][f]

(* R4: the record of x becomes r, and the replies in M leave when the       *)
(* fields that they rest on are on disk. A record is always written whole.  *)
Answer(x, r, fields, M) ==
    /\ rec' = [rec EXCEPT ![x] = r]
    /\ IF OnDisk(x, r, fields) THEN
           msgs' = Sent(M) /\ UNCHANGED <<disk, out>>
       ELSE IF Eager THEN
           /\ disk' = [disk EXCEPT ![x] = r]
           /\ msgs' = Sent(M)
           /\ UNCHANGED out
       ELSE
           /\ out' = [out EXCEPT ![x] = @ \cup M]
           /\ UNCHANGED <<disk, msgs>>

(* R5: a learned decree may be written later, but the first one of an       *)
(* identity is written at once. If no crash is left, every decree is        *)
(* written at once, because nothing can tell the difference. If a write     *)
(* takes a step of its own, "at once" is the next Sync.                     *)
Keep(x, r, M) ==
    /\ rec' = [rec EXCEPT ![x] = r]
    /\ IF crashes = MaxCrash \/ (Eager /\ Slot(x) = 0) THEN
           /\ disk' = [disk EXCEPT ![x] = r]
           /\ msgs' = Sent(M \cup out[x])
           /\ out' = [out EXCEPT ![x] = {}]
       ELSE
           msgs' = Sent(M) /\ UNCHANGED <<disk, out>>

(* A write that was under way, or was put off, reaches the disk.            *)
Sync(x) ==
    /\ x \in up
    /\ disk[x] # rec[x] \/ out[x] # {}
    /\ disk' = [disk EXCEPT ![x] = rec[x]]
    /\ msgs' = Sent(out[x])
    /\ out' = [out EXCEPT ![x] = {}]
    /\ UNCHANGED <<rec, mine, up, crashes>>

(* A crash and the next start. Everything that was only in memory is lost,  *)
(* the waiting replies were never sent, and no ballot of the run is used    *)
(* again.                                                                   *)
Crash(x) ==
    /\ x \in up /\ Name(x) \in Mortal
    /\ crashes < MaxCrash
    /\ crashes' = crashes + 1
    /\ rec' = [rec EXCEPT ![x] = disk[x]]
    /\ mine' = [mine EXCEPT ![x] = {}]
    /\ out' = [out EXCEPT ![x] = {}]
    /\ UNCHANGED <<disk, msgs, up>>

(* The disk is lost: the identity is silent forever, and another one gets   *)
(* the name and begins blank (R2, R20).                                     *)
Wipe(x) ==
    /\ x \in up /\ Name(x) \in Mortal
    /\ x + Names \in Node
    /\ up' = (up \ {x}) \cup {x + Names}
    /\ rec' = [rec EXCEPT ![x] = Empty]
    /\ disk' = [disk EXCEPT ![x] = Empty]
    /\ mine' = [mine EXCEPT ![x] = {}]
    /\ out' = [out EXCEPT ![x] = {}]
    /\ UNCHANGED <<msgs, crashes>>

(****************************************************************************)
(* Phase 1.                                                                 *)
(****************************************************************************)
(* R10: the results that a canvass for slot 1 can have: one identity for    *)
(* each name, and each exists already. The reply "blank" proves nothing     *)
(* (R19), so it is not modelled.                                            *)
FoundersFor(i) ==
    { S \in SUBSET {x \in Node : \E y \in up : Name(y) = Name(x) /\ x <= y} :
        /\ i \in S
        /\ Cardinality(S) = Cardinality(Founders)
        /\ {Name(x) : x \in S} = Founders }

PrepareOf(i, b, ids) ==
    [t |-> "prepare", b |-> b, slot |-> Slot(i) + 1, ids |-> ids]

(* R3: i takes a ballot higher than any in its record. The ballot is on its *)
(* disk, as its own promise, before the first Prepare leaves.               *)
Stand(i, b, longest) ==
    /\ i \in up
    /\ Owner(b) = i
    /\ b > rec[i].promised
    /\ IsVoter(i) \/ IsFounder(i)
    /\ mine' = [mine EXCEPT ![i] = @ \cup {b}]
    /\ \E ids \in IF Slot(i) = 0 THEN FoundersFor(i) ELSE {{}} :
           Answer(i, [rec[i] EXCEPT !.promised = b, !.longest = longest],
                  {"promised"}, {PrepareOf(i, b, ids)})
    /\ UNCHANGED <<up, crashes>>

(* R13: after a decree, the same ballot is prepared for the next slot with  *)
(* the voters whose promise is missing.                                     *)
MayPrepare(i) ==
    /\ i \in up /\ mine[i] # {} /\ Slot(i) > 0
    /\ PrepareOf(i, Newest(i), {}) \notin msgs.prepare \cup out[i]

PrepareNext(i) ==
    /\ MayPrepare(i)
    /\ Answer(i, rec[i], {"promised"}, {PrepareOf(i, Newest(i), {})})
    /\ UNCHANGED <<mine, up, crashes>>

(* R9, R10: x promises to accept nothing below m.b, and reports what it has *)
(* accepted for the open slot. A founder checks that it is in the list.     *)
PromiseOf(x, m) ==
    [t |-> "promise", b |-> m.b, slot |-> m.slot, from |-> x,
     acc |-> rec[x].accepted]

Promise(x, m, longest) ==
    /\ x \in up
    /\ m.b >= rec[x].promised
    /\ m.slot = Slot(x) + 1
    /\ IF m.slot = 1 THEN IsFounder(x) /\ x \in m.ids
       ELSE IsVoter(x) \/ IsFutureVoter(x, m.b)
    /\ Lean => m.b # rec[x].promised \/ PromiseOf(x, m) \notin msgs.promise \cup out[x]
    /\ Answer(x,
              [rec[x] EXCEPT !.promised = m.b, !.longest = longest],
              IF Mut = "promiseNoSync" THEN {} ELSE {"promised", "accepted", "decided"},
              {PromiseOf(x, m)})
    /\ UNCHANGED <<mine, up, crashes>>

(* R13: the nodes that promised b for slot s or an earlier one.             *)
Promisers(b, s) ==
    { m.from : m \in { n \in msgs.promise : n.b = b /\ n.slot <= s } }

(* R14 (i): those of them that had accepted no value for slot s. A value of *)
(* b may hide an older one.                                                 *)
NoValue(b) == IF Mut = "ownReport" THEN {0, b} ELSE {0}
Unbound(b, s) ==
    { m.from : m \in { n \in msgs.promise :
        n.b = b /\ (n.slot < s \/ (n.slot = s /\ n.acc.b \in NoValue(b))) } }

(* The accepted values that Q reports for slot s.                           *)
Reported(Q, b, s) ==
    { m.acc : m \in { n \in msgs.promise :
        n.b = b /\ n.slot = s /\ n.from \in Q \ Unbound(b, s) } }

(* The founders in the list of the Prepare of b.                            *)
ListedFor(b) == UNION { m.ids : m \in { n \in msgs.prepare : n.b = b } }

(* The sets of nodes whose promises complete phase 1 of b for the open slot *)
(* of i: a majority of the voters (R13), in slot 1 all listed founders      *)
(* (R10).                                                                   *)
Prepared(i, b) ==
    LET s == Slot(i) + 1
        have == Promisers(b, s)
    IN  IF s = 1 THEN
            IF ListedFor(b) \subseteq have /\ ListedFor(b) # {} THEN {ListedFor(b)} ELSE {}
        ELSE
            LET voters == Last(rec[i].decided).voters
            IN  { Q \in SUBSET (have \cap voters) : IsMajority(Q, voters) }

(****************************************************************************)
(* Phase 2.                                                                 *)
(****************************************************************************)
(* The values that i may propose as its own. R21: the leader is a voter.    *)
(* R13: the epoch grows with each change of the leader.                     *)
Own(i, Q) ==
    LET old == rec[i].decided IN
    IF old = Blank THEN
        { << [leader |-> i, epoch |-> 1, voters |-> V] >>
            : V \in {Q} \cup { W \in VoterSets : i \in W /\ W \subseteq Q } }
    ELSE
        { Append(old, [leader |-> l,
                       epoch |-> Last(old).epoch
                                 + (IF l = Last(old).leader \/ Mut = "sameEpoch" THEN 0 ELSE 1),
                       voters |-> V])
            : <<l, V>> \in { p \in Node \X (VoterSets \cup {Last(old).voters}) :
                /\ p[1] \in p[2]
                /\ Transfers \/ p[1] = i \/ i \notin p[2] } }

(* R13: under the newest ballot of the run, after phase 1, i proposes the   *)
(* reported value with the highest ballot, otherwise its own; one value for *)
(* each slot.                                                               *)
Propose(i, b) ==
    /\ i \in up
    /\ mine[i] # {} /\ b = Newest(i)
    /\ Slot(i) < MaxSlot
    /\ Mut # "reuseBallot" =>
           ~ \E m \in msgs.accept : m.b = b /\ Len(m.c) = Slot(i) + 1
    /\ \E Q \in Prepared(i, b) :
           LET found == IF Mut = "ignoreAccepted" THEN {} ELSE Reported(Q, b, Slot(i) + 1)
               values == IF found = {} THEN Own(i, Q)
                         ELSE { (CHOOSE v \in found : \A w \in found : w.b <= v.b).c }
           IN  \E c \in values : msgs' = Sent({[t |-> "accept", b |-> b, c |-> c]})
    /\ UNCHANGED <<rec, disk, mine, out, up, crashes>>

(* Only in a mutation that breaks R12: a proposer does not wait until its   *)
(* decree is chosen, and proposes the next one on top of it.                *)
ProposeAhead(i, b) ==
    /\ Mut = "staleVoters"
    /\ i \in up /\ b \in mine[i]
    /\ \E m \in msgs.accept, V \in VoterSets :
           /\ m.b = b /\ Len(m.c) = Slot(i) + 1 /\ Len(m.c) < MaxSlot
           /\ msgs' = Sent({[t |-> "accept", b |-> b,
                             c |-> Append(m.c, [Last(m.c) EXCEPT !.voters = V])]})
    /\ UNCHANGED <<rec, disk, mine, out, up, crashes>>

(* R11: x accepts for its open slot, after exactly the decree that it       *)
(* knows. `longest` is the part of the record that belongs to the lease.    *)
MayAccept(x, m) ==
    /\ x \in up
    /\ m.b >= rec[x].promised \/ Mut = "acceptLower"
    /\ \/ Len(m.c) = Slot(x) + 1 /\ Front(m.c) = rec[x].decided
       \/ Mut = "staleVoters" /\ Len(m.c) > Slot(x) + 1
    /\ IF Slot(x) = 0 THEN x \in Last(m.c).voters ELSE IsVoter(x)

Accept(x, m, longest) ==
    /\ MayAccept(x, m)
    /\ Answer(x,
              [rec[x] EXCEPT !.promised = IF m.b > @ THEN m.b ELSE @,
                             !.accepted = [b |-> m.b, c |-> m.c],
                             !.longest = longest],
              IF Mut = "acceptNoSync" THEN {} ELSE {"promised", "accepted", "longest"},
              {[t |-> "accepted", b |-> m.b, c |-> m.c, from |-> x]})
    /\ UNCHANGED <<mine, up, crashes>>

AcceptedBy(b, c) ==
    { m.from : m \in { n \in msgs.accepted : n.b = b /\ n.c = c } }

(* R6: the accepted value was for a slot that is decided now.               *)
Knowing(x, c) == [rec[x] EXCEPT !.decided = c, !.accepted = Nothing]

(* R12: in the run that owns b, i counts a majority of the voters of the    *)
(* decree before. It takes the decree first, and then tells the others.     *)
Choose(i, b) ==
    /\ i \in up
    /\ b \in mine[i] \/ Mut = "acceptedBroadcast"
    /\ \E m \in msgs.accept :
           /\ m.b = b /\ Len(m.c) = Slot(i) + 1
           /\ Front(m.c) = rec[i].decided
           /\ IsMajority(AcceptedBy(b, m.c) \cap Choosers(m.c), Choosers(m.c))
           /\ Keep(i, Knowing(i, m.c), {[t |-> "decided", c |-> m.c]})
    /\ UNCHANGED <<mine, up, crashes>>

(* R6: x learns a newer decree, and may skip slots.                         *)
Learn(x, m) ==
    /\ x \in up
    /\ Len(m.c) > Slot(x)
    /\ Keep(x, Knowing(x, m.c), {})
    /\ UNCHANGED <<mine, up, crashes>>

(****************************************************************************)
(* All together.                                                            *)
(****************************************************************************)
Act ==
    \/ \E x \in up :
           \/ Sync(x) \/ Crash(x) \/ Wipe(x)
           \/ \E m \in msgs.prepare : Promise(x, m, 0)
           \/ \E m \in msgs.accept : Accept(x, m, 0)
           \/ \E m \in msgs.decided : Learn(x, m)
    \/ \E b \in Ballots :
           LET i == Owner(b) IN
           \/ Slot(i) < MaxSlot /\ Stand(i, b, 0)
           \/ Propose(i, b) \/ ProposeAhead(i, b) \/ Choose(i, b)

MaySend(i) == Slot(i) < MaxSlot /\ MayPrepare(i)

Next ==
    \/ \E i \in up : MaySend(i) /\ PrepareNext(i)
    \/ (Lean => \A i \in up : ~MaySend(i)) /\ Act

Spec == Init /\ [][Next]_chain

(****************************************************************************)
(* What must hold.                                                          *)
(****************************************************************************)
(* The chosen decrees, whether or not a node knows it.                      *)
Chosen ==
    (IF Founded THEN {Root} ELSE {}) \cup
    { m.c : m \in { n \in msgs.accept :
        IsMajority(AcceptedBy(n.b, n.c) \cap Choosers(n.c), Choosers(n.c)) } }

(* Each slot has one decree, and so one past.                               *)
AgreementOf(all) == \A c, d \in all : Len(c) = Len(d) => c = d

(* The decree before a chosen one is chosen.                                *)
ChainOrderOf(all) == \A c \in all : Len(c) > 1 => Front(c) \in all

(* A node takes only chosen decrees as decided.                             *)
DecidedIsChosenOf(all) == \A x \in up : Slot(x) > 0 => rec[x].decided \in all

(* An epoch has one leader, and epochs never go back.                       *)
EpochUniqueOf(all) ==
    \A c, d \in all :
        /\ Last(c).epoch = Last(d).epoch => Last(c).leader = Last(d).leader
        /\ Len(c) <= Len(d) => Last(c).epoch <= Last(d).epoch

(* Computing `Chosen` is slow, so one invariant checks all four. The        *)
(* mutations name single ones, to show which of them breaks.                *)
OneChain ==
    LET all == Chosen IN
    /\ AgreementOf(all) /\ ChainOrderOf(all)
    /\ DecidedIsChosenOf(all) /\ EpochUniqueOf(all)
Agreement == LET all == Chosen IN AgreementOf(all)
ChainOrder == LET all == Chosen IN ChainOrderOf(all)
DecidedIsChosen == LET all == Chosen IN DecidedIsChosenOf(all)
EpochUnique == LET all == Chosen IN EpochUniqueOf(all)

(* R5 (b): a node publishes only what is on its disk, ...                   *)
Published(x) == IF Mut = "publishLazy" THEN rec[x].decided ELSE disk[x].decided

(* ... so the published decree never goes back while the identity lives.    *)
NeverBack(old, new) == Len(new) >= Len(old)
PublishedMonotone ==
    [][\A x \in up \cap up' : NeverBack(Published(x), Published(x)')]_chain

(****************************************************************************)
(* Bounds that a configuration may name as its CONSTRAINT.                  *)
(****************************************************************************)
(* The fault assumption for hosts that found by themselves: after decree 1  *)
(* is chosen, the present identity of some founder always has it on disk.   *)
Held ==
    (\E c \in Chosen : Len(c) = 1) =>
        \E x \in up : disk[x].decided # Blank \/ disk[x].accepted.c \in Chosen

=============================================================================
