"""The scheduling queue, upstream's `PriorityQueue`. `state` holds the pods, and `control` decides their moves.

                 +-----------+    start (Pop)
    add -------> |  activeQ  | -----------------> in flight ---> bound
                 +-----------+                        |
                   ^       ^                          | fail
       flush, each |       | backoff is over          v
            second |       |               +-------------------+
                   |       +---------------| unschedulablePods |
                   |       |   move_all    +-------------------+
                   |       v still backing off
                 +-----------+
                 | backoffQ  |
                 +-----------+

`move_all` follows a cluster event, and moves the pods that it may help. `flush_unschedulable_leftover` moves those
that have waited five minutes in the same way. `fail` goes straight to backoffQ after an error, or if such an event
came while the pod was in flight. A pod that PreEnqueue gates waits in unschedulablePods. With `pop_from_backoff`, Pop
takes from backoffQ while activeQ is empty. `classic` has the differences of 1.16 and 1.17.
"""
