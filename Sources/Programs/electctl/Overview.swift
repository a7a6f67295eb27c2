// SPDX-License-Identifier: Apache-2.0

extension Electctl {
    /// What `electctl --help` prints. The parser's own help describes every command, which takes
    /// three screens. This text must fit 80 by 24 characters, with a line left for the prompt.
    static let overview = """
        Usage: electctl COMMAND [OPTION...]    Query and control an electd cluster.
        Ask for the leader and the members:
          wait-leader         Wait until there is a leader, and print its name
          leader              Print the leader's name; also --print host, --watch
          is-leader           Exit with 0 if this host leads, 3 if not, 4 if unsure
          members             List the hosts of the cluster; also --up, --watch
          status              Show whether the cluster is healthy, and who leads it
        Set up and operate a cluster, as root:
          create NAME         Create a cluster on this host, and print its join token
          join                Add this host to a cluster; asks for the join token
          leave               Take this host out of its cluster
          transfer            Move the leadership to another host
          doctor              Look for problems, and explain how to fix them
        Diagnosis:    watch, settings, history, timing, metrics, check
        Maintenance:  set, ok-to-stop, wait-ready, drain, undrain, pause, resume
        Membership:   token, add, remove, replace
        Advanced:     init, key, recover, sandbox, completion
        Optional, for a job that must run on one host at a time:
          run -- PROGRAM      Run a program only while this host leads
          lock NAME -- CMD    Let the hosts take turns with a command
        Related:      job, unlock, hold-address
        \(selectionHelp)
        See also 'electctl help COMMAND', 'electctl --version' and 'man 7 electd'.
        """

    /// The parser's help lacks these two options, because `Selection` removes them beforehand.
    static let selectionHelp =
        "With several clusters, --instance NAME selects one; most commands accept --all."
}
