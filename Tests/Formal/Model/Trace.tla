------------------------------- MODULE Trace -------------------------------
(* SPDX-License-Identifier: Apache-2.0                                      *)
(*                                                                          *)
(* Checks a run of the code against the model.                              *)
(*                                                                          *)
(* A trace is a module that EXTENDS this one and defines TheSteps and the   *)
(* other constants (see README.md, and the examples in Traces). Each step   *)
(* names an action of the model and its choices, and the model takes        *)
(* exactly that action, if it is allowed. So a trace fits if TLC gets as    *)
(* deep as there are steps.                                                 *)
EXTENDS Lease

CONSTANT Steps      (* the steps of the run, in order                        *)

VARIABLE at         (* the number of the next step                           *)

(* Constants with the same value in every trace.                            *)
AnyName == 1..Names
OneRate == {1}

(* The decree that the step says was proposed after the newest one of i.    *)
Proposed(i, s) ==
    Append(rec[i].decided, [leader |-> s.leader, epoch |-> s.epoch, voters |-> s.voters])

(* Whether the step s is allowed now, and its effect.                       *)
Take(s) ==
    CASE s.do = "tick" -> Elapse(s.by)
      [] s.do = "stand" ->
            /\ StandIfFree(s.node, s.ballot)
            /\ PrepareOf(s.node, s.ballot, s.ids) \in msgs'.prepare \cup out'[s.node]
      [] s.do = "prepare" -> PrepareNext(s.node) /\ UNCHANGED timers
      [] s.do = "promise" ->
            \E m \in msgs.prepare :
                m.b = s.ballot /\ m.slot = s.slot /\ PromiseIfFree(s.node, m)
      [] s.do = "propose" ->
            /\ ProposeAndAsk(s.node, s.ballot, s.lease)
            /\ [t |-> "accept", b |-> s.ballot, c |-> Proposed(s.node, s)] \in msgs'.accept
      [] s.do = "accept" ->
            \E m \in msgs.accept :
                m.b = s.ballot /\ Len(m.c) = s.slot /\ AcceptAndGrant(s.node, m, s.lease, s.longest)
      [] s.do = "choose" ->
            /\ Choose(s.node, s.ballot) /\ Withdraw(s.node)
            /\ Len(rec'[s.node].decided) = s.slot
      [] s.do = "learn" ->
            \E m \in msgs.decided :
                Len(m.c) = s.slot /\ Learn(s.node, m) /\ Withdraw(s.node)
      [] s.do = "heartbeat" -> Newest(s.node) = s.ballot /\ Heartbeat(s.node, s.lease)
      [] s.do = "hear" ->
            \E m \in msgs.heartbeat :
                m.b = s.ballot /\ m.slot = s.slot /\ m.g = s.lease /\ Hear(s.node, m, s.longest)
      [] s.do = "release" ->
            /\ Release(s.node)
            /\ [t |-> "release", b |-> s.ballot] \in msgs'.release
      [] s.do = "free" -> \E m \in msgs.release : m.b = s.ballot /\ HearRelease(s.node, m)
      [] s.do = "sync" ->
            (* The write may have fields that the model does not have.      *)
            IF disk[s.node] = rec[s.node] /\ out[s.node] = {} THEN UNCHANGED vars
            ELSE LeaseSync(s.node)
      [] s.do = "restart" -> Restart(s.node)
      [] s.do = "wipe" -> Wipe(s.node) /\ UNCHANGED timers
      (* Claims of the code; the model must agree.                          *)
      [] s.do = "leads" ->
            /\ s.node \in up /\ More(Worth(s.node), page[s.node]) >= s.left /\ s.left > 0
            /\ Last(Published(s.node)).epoch = s.epoch
            /\ UNCHANGED vars
      (* A sync is placed where its record was made, and so may be early.   *)
      [] s.do = "publishes" ->
            /\ s.slot <= Len(Published(s.node)) /\ Published(s.node)[s.slot].epoch = s.epoch
            /\ UNCHANGED vars

TraceInit == LeaseInit /\ at = 1

TraceNext ==
    /\ at <= Len(Steps)
    /\ at' = at + 1
    /\ Take(Steps[at])

TraceSpec == TraceInit /\ [][TraceNext]_<<vars, at>>

=============================================================================
