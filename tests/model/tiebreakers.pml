/* Pairs without a quorum disk (docs/internals/protocol.md, "Fence devices as the third vote" and "A gateway as the third vote").
   -DFENCE, -DGATEWAY or -DRACE selects the mode. The model has no clock: a wait that a rule demands is a guard that says what the wait proves.

   There are two groups. WEB has an address and no data. DATA has a replicated copy on each node, and its owner may write without the
   replica only after it has committed a mark. Each node stores its own decision: the owner of each group, and the mark.

   What it promises:
   - DATA never runs on two nodes, and never starts on a copy that lacks a write.
   - With FENCE, WEB never runs on two nodes either.
   - With GATEWAY, WEB starts on a second node only while both nodes reach the gateway and neither hears the other, and it runs on
     one node once the nodes have joined again.
   - RACE checks only the turns to fence: they never collide, and a fit node goes before an unfit one.

   Left out: the steps of a join and of a move (permits.pml and decisions.pml), clean stops, `quorum force` and configurations.
   Removing a rule: -DNAME with a name that stands in an #ifdef below. */

#ifdef RACE
#define FIRST  0
#define SECOND 1
#define UNSURE 2  /* A leader that does not know which of two decisions its follower has. */
byte head_start[2], place[2], turn[2];
bool unfit[2], old[2];  /* Version 0.2.0 ignores its fitness. */
#define BOTH (head_start[0] + head_start[1])
#define FIT_TURN(n) (place[n] == FIRST -> 0 : (place[n] == SECOND -> head_start[n] : BOTH))
#if defined(FITNESS_IGNORED)
#define UNFIT_TURN(n) FIT_TURN(n)
#elif defined(UNFIT_TURNS_TOO_EARLY)
#define UNFIT_TURN(n) (FIT_TURN(n) + BOTH)
#else
#define UNFIT_TURN(n) (place[n] == FIRST -> BOTH + head_start[n] : (place[n] == SECOND -> 2 * BOTH : 2 * BOTH + head_start[n]))
#endif

active proctype race() {
    byte n, value;
    for (n : 0 .. 1) {
        select (value : 1 .. 4); head_start[n] = value;
        select (value : 0 .. 2); place[n] = value;
        select (value : 0 .. 1); unfit[n] = value;
        select (value : 0 .. 1); old[n] = value
    }
    place[0] != place[1];
    for (n : 0 .. 1) { turn[n] = (unfit[n] && !old[n] -> UNFIT_TURN(n) : FIT_TURN(n)) }
    n = (turn[1] > turn[0]);  /* The later node. */
    assert(turn[n] - turn[1 - n] >= head_start[n]);
    assert(unfit[n] || !unfit[1 - n] || old[1 - n])
}
#else

#define WEB  0
#define DATA 1
#define NOBODY 2
#define SEEKING 0
#define ALONE   1
#define JOINED  2
#define peer (1 - me)
#define OF(node, group) (2 * (node) + (group))

bool up[2] = true;
byte role[2] = JOINED;
bool current[2] = true;    /* This process has acted on a decision of both nodes, so it may use the tiebreaker. */
bool unbroken[2] = true;   /* Its permit has not ended since then. */
bool runs[4];
bit owner[4];
byte marked[2] = NOBODY;   /* By each node's decision: whose copy is outdated. */
bit newest;                /* The node whose decision has the higher term. */
byte behind = NOBODY;      /* Whose copy really lacks a write. */

#define IDLE      0
#define REQUESTED 1
#define CONFIRMED 2
byte fencing[2];
bool outdated_request[2];  /* The nodes have been joined since the request. */

bool cable[2] = true;      /* The node reaches the gateway. */
bool split;                /* Both nodes may reach the gateway, but probes for an address do not pass between them. */
byte hearing = NOBODY;     /* The node that still receives heartbeats if the links work in one direction only. */
bool wrong_plug[2];        /* This node's device reports "off" whatever the peer does. The node has seen that while joined. */

#define BOTH_REACH_GATEWAY (cable[0] && cable[1])
#define PEER_ANSWERS (runs[OF(peer, WEB)] && BOTH_REACH_GATEWAY && !split)
#if defined(NO_ADDRESS_PROBE)
#define ADDRESS_SILENT (cable[me] && (cable[peer] || !runs[OF(peer, WEB)]))
#elif defined(NO_PERMIT_WAIT)
#define ADDRESS_SILENT (cable[me] && !PEER_ANSWERS)
#else
/* The silence has lasted for a whole permit, so a peer without the gateway has stopped. */
#define ADDRESS_SILENT (cable[me] && !PEER_ANSWERS && (cable[peer] || !runs[OF(peer, WEB)]))
#endif

inline stop_all(node) {
    runs[OF(node, WEB)] = false;
    runs[OF(node, DATA)] = false;
    unbroken[node] = false
}

inline power_off(node) {
    stop_all(node);
    up[node] = false;
    current[node] = false;
    role[node] = SEEKING;
    if
    :: role[1 - node] == JOINED -> role[1 - node] = SEEKING
    :: else
    fi
}

inline start(group) {
#if defined(GATEWAY) && !defined(CLAIM_IGNORED)
    /* The heartbeats claim a group for most of a permit before it starts. */
    if
    :: group == WEB && role[me] != JOINED && hearing == peer && runs[OF(peer, WEB)] -> stop_all(peer); role[peer] = SEEKING
    :: else
    fi;
#endif
    runs[OF(me, group)] = true;
#ifdef FENCE
    assert(!runs[OF(peer, group)]);
#else
    assert(!runs[OF(peer, group)] || (group == WEB && role[me] != JOINED && BOTH_REACH_GATEWAY && split && hearing == NOBODY));
#endif
    assert(group == WEB || behind != me)
}

/* A node that is alone starts what its decision gives it, in the same step. */
inline start_own() {
#if defined(GATEWAY) && !defined(CLAIMED_GROUP_STARTS)
    if
    :: role[me] == ALONE && hearing == me && runs[OF(peer, WEB)] && !runs[OF(me, WEB)] -> owner[OF(me, WEB)] = peer
    :: else
    fi;
#endif
    if
    :: owner[OF(me, WEB)] == me && !runs[OF(me, WEB)] -> start(WEB)
    :: else
    fi;
    if
    :: owner[OF(me, DATA)] == me && !runs[OF(me, DATA)] -> start(DATA)
    :: else
    fi
}

inline take_data() {
    if
    :: marked[me] != me -> owner[OF(me, DATA)] = me
    :: else
    fi
}

inline become_alone() {
    role[me] = ALONE;
    newest = me;
    current[me] = true;
    unbroken[me] = true
}

inline join() {
    web = owner[OF(newest, WEB)];
    data = owner[OF(newest, DATA)];
    mark = marked[newest];
#ifdef GATEWAY
    if
    :: runs[OF(0, WEB)] != runs[OF(1, WEB)] -> web = runs[OF(1, WEB)]
    :: else
    fi;
#ifndef NEWEST_DECISION_WINS
    mark = marked[data];
#endif
#ifndef LOSER_KEEPS_RUNNING
    runs[OF(1 - web, WEB)] = false;
#endif
#endif
    for (each : 0 .. 1) {
        owner[OF(each, WEB)] = web;
        owner[OF(each, DATA)] = data;
        marked[each] = mark;
        role[each] = JOINED;
        current[each] = true;
        unbroken[each] = true;
        outdated_request[each] = fencing[each] != IDLE
    }
    assert(!(runs[OF(0, WEB)] && runs[OF(1, WEB)]));
    assert(behind == NOBODY || mark == behind);
    web = 0; data = 0; mark = 0; each = 0
}

inline move(group) {
    runs[OF(me, group)] = false;
    owner[OF(0, group)] = peer;
    owner[OF(1, group)] = peer
}

#ifdef BOOTED_NODE_FENCES
#define MAY_FENCE (up[me] && role[me] == SEEKING)
#else
#define MAY_FENCE (up[me] && role[me] == SEEKING && current[me])
#endif
#ifdef MARK_BEFORE_CONFIRMATION
#define MAY_COMMIT_ALONE (role[me] != JOINED)
#else
#define MAY_COMMIT_ALONE (role[me] == ALONE)
#endif
#ifdef RESTART_WITHOUT_PROBE
#define OWN_ADDRESS_IS_FREE true
#else
#define OWN_ADDRESS_IS_FREE (owner[OF(me, WEB)] != me || (unbroken[me] && runs[OF(me, WEB)]) || ADDRESS_SILENT)
#endif

active [2] proctype node() {
    bit me = _pid;
    byte web, data, mark, each;
    do
    :: d_step { up[me] -> power_off(me); outdated_request[me] = fencing[me] != IDLE; fencing[me] = (fencing[me] == REQUESTED) }
    :: d_step { !up[me] && fencing[me] == IDLE -> up[me] = true }
    :: d_step { role[me] == JOINED -> role[0] = SEEKING; role[1] = SEEKING }
    :: d_step { up[me] && role[me] != JOINED -> stop_all(me); role[me] = SEEKING }  /* The permit ends. */
    :: d_step { up[0] && up[1] && role[me] != JOINED -> join() }
    :: d_step { role[me] == JOINED -> start_own() }
    :: d_step { role[me] == JOINED && owner[OF(me, WEB)] == me -> move(WEB) }
    :: d_step { role[me] == JOINED && owner[OF(me, DATA)] == me && marked[me] != peer -> move(DATA) }
    :: d_step { role[me] == JOINED && runs[OF(me, DATA)] -> behind = NOBODY; marked[0] = NOBODY; marked[1] = NOBODY }
    :: d_step { MAY_COMMIT_ALONE && runs[OF(me, DATA)] -> marked[me] = peer; behind = peer }
#ifdef FENCE
    :: d_step { MAY_FENCE && fencing[me] == IDLE -> fencing[me] = REQUESTED; outdated_request[me] = false }
    :: d_step { fencing[me] == REQUESTED -> fencing[me] = IDLE; outdated_request[me] = false }  /* The device fails. */
    :: d_step { role[me] == JOINED && fencing[me] == IDLE -> wrong_plug[me] = !wrong_plug[me] }
#ifdef WRONG_PLUG_BELIEVED
    :: d_step { fencing[me] == REQUESTED && wrong_plug[me] && up[me] -> fencing[me] = CONFIRMED }
#endif
#ifdef EARLY_REPORT_BELIEVED
    :: d_step { fencing[me] == REQUESTED && !wrong_plug[me] && up[me] -> fencing[me] = CONFIRMED }
#endif
    /* The device acts even if the node that asked has died since. */
    :: d_step {
        fencing[me] == REQUESTED && !wrong_plug[me] ->
        power_off(peer);
        outdated_request[peer] = fencing[peer] != IDLE;
        fencing[peer] = (fencing[peer] == REQUESTED);
        fencing[me] = (up[me] -> CONFIRMED : IDLE)
    }
    :: d_step {
#ifdef TAKEOVER_BY_TIME
        MAY_FENCE ->
#else
        fencing[me] == CONFIRMED ->
#endif
        fencing[me] = IDLE;
#ifdef LATE_CONFIRMATION_COUNTS
        outdated_request[me] = false;
#endif
        if
        :: MAY_FENCE && !outdated_request[me] -> become_alone(); owner[OF(me, WEB)] = me; take_data(); start_own()
        :: else
        fi;
        outdated_request[me] = false
    }
#else
    :: cable[me] = !cable[me]
    :: split = !split
    :: hearing = (hearing == me -> NOBODY : me)
    :: d_step {
        up[me] && role[me] == SEEKING && cable[me] && (current[me] || owner[OF(me, DATA)] != me) && OWN_ADDRESS_IS_FREE ->
        become_alone();
        start_own()
    }
    :: d_step {
        role[me] == ALONE && owner[OF(me, WEB)] != me && ADDRESS_SILENT ->
        owner[OF(me, WEB)] = me;
#ifdef DATA_FAILS_OVER
        take_data();
#endif
        start_own()
    }
#endif
    od
}
#endif
