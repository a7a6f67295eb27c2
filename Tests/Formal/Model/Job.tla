-------------------------------- MODULE Job --------------------------------
(* SPDX-License-Identifier: Apache-2.0                                      *)
(*                                                                          *)
(* Jobs added to the lease. A job is a program that holds the leadership.   *)
(* It needs time to end, so it may run until the end of the last lease that *)
(* it has read, even if its host withdraws that lease.                      *)
EXTENDS Lease

VARIABLE job    (* how long the job of a node may still run                 *)

JobInit == LeaseInit /\ job = [p \in Node |-> Worth(p)]

(* The worst case: a job starts, or reads the lease, whenever that grows.   *)
Read == job' = [p \in Node |-> IF Worth(p)' > Worth(p) THEN More(job[p], Worth(p)') ELSE job[p]]

(* The planned end.                                                         *)
LetGo(p) == job[p] > 0 /\ job' = [job EXCEPT ![p] = 0] /\ UNCHANGED vars

(* R24: a node takes a decree only if its lease by that decree lasts as     *)
(* long as its job may run. R18: it releases only after its job has ended.  *)
Waits(p) ==
    /\ Slot(p)' > Slot(p) =>
           \/ Worth(p)' >= job[p]
           \/ Mut = "takesAtOnce" /\ Last(rec'[p].decided).leader = p
           \/ Mut = "takesWithAnyLease" /\ Worth(p)' > 0
    /\ (\E m \in msgs'.release \ msgs.release : Owner(m.b) = p) => job[p] = 0

JobNext ==
    \/ Send /\ UNCHANGED job
    \/ /\ IsQuiet
       /\ \/ \E e \in [Node -> Rates] : Elapse(e) /\ job' = [p \in Node |-> Less(job[p], e[p])]
          \/ LeaseAct /\ (\A p \in Node : Waits(p)) = TRUE /\ Read
          \/ \E p \in Node : LetGo(p)

JobSpec == JobInit /\ [][JobNext]_<<vars, job>>

OneJob == Cardinality({ p \in Node : job[p] > 0 }) <= 1

(* A bound: node 1 changes the voters in slot 2, and only sends heartbeats  *)
(* after that. Only node 2 takes the decree of slot 3.                      *)
OneChange ==
    /\ \A m \in msgs.accept : Owner(m.b) = 1 => Len(m.c) = 2 /\ Last(m.c).voters \in VoterSets
    /\ rec[1].promised <= 1
    /\ \A m \in msgs.promise : m.b = 1 => m.slot = 2
    /\ \A x \in Node \ {2} : Slot(x) <= 2

=============================================================================
