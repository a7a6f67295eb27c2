// SPDX-License-Identifier: Apache-2.0

extension Electctl {
    /// What `electctl --help` prints. The parser's own help describes every command, which takes
    /// three screens. This text must fit 80 by 24 characters, with a line left for the prompt.
    static let overview = """
        Usage: electctl COMMAND [OPTION...]    Query and control an electd cluster.
        Everyday use:
          status              Show who leads, whether the job runs, and what changed
          members             List the hosts of the cluster
          transfer            Move the leadership and the job to another host
          set KEY=VALUE       Change a setting, for example lease=10s
          doctor              Look for problems, and explain how to fix them
        Setup, as root:
          create NAME         Create a cluster on this host, and print its join token
          join                Add this host to a cluster; asks for the join token
          leave               Take this host out of its cluster
        Scripts:
          run -- PROGRAM      Run a program only while this host leads
          leader              Print the leader's name; also --print host, --watch
          is-leader           Exit with 0 if this host leads, 3 if not, 4 if unsure
          wait-leader         Wait until there is a leader, and print its name
          lock NAME -- CMD    Run a command on one host at a time
        Diagnosis:    job, watch, settings, history, timing, metrics, check
        Maintenance:  ok-to-stop, wait-ready, unlock, drain, undrain, pause, resume
        Membership:   token, add, remove, replace
        Advanced:     init, key, recover, hold-address, sandbox, completion
        \(selectionHelp)
        See also 'electctl help COMMAND', 'electctl --version' and 'man 7 electd'.
        """

    /// The parser's help lacks these two options, because `Selection` removes them beforehand.
    static let selectionHelp =
        "With several clusters, --instance NAME selects one; most commands accept --all."
}
