/* The last node (docs/internals/protocol.md), without time. A owns the one group, and B's data may become outdated.

   It promises that committed decisions never fork, and that the group never runs on both nodes. As in decisions.pml, no node wins
   the disk while the other holds it, and a takeover waits for the end of the other's permit. The last node is outside both rules,
   because it needs no disk. An operator forces B only while A is off, and keeps A off until B's decision is on the disk.
   To remove a rule, define a name that stands in an #ifdef below. */

#define TERMS 4
#define INDEX 3
#define TERM_OF(id) ((id) == 0 -> 0 : ((id) - 1) / INDEX + 1)
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define NEXT_TERM(above) ((above) + 1 + (((above) + me) & 1))

#define SEEKING   0
#define HOLDS     1   /* It is alone through the disk. */
#define BY_ITSELF 2   /* It is the last node, or is forced. */
#define JOINED    3

/* Decision 0 gives the group to A, has no mark, and lists all three votes. */
typedef Decision { bit owner; bit marked; bit without_b; bit without_disk; unsigned base : 4 };
Decision decision[TERMS * INDEX + 1];
typedef Node { unsigned role : 2; unsigned in : 3; unsigned term : 3; unsigned stored : 4; unsigned base : 4; bit acts; bit runs };
Node node[2];
byte named[2], claimed, committed;
bit had_quorum, a_is_off, was_forced;
hidden byte x, low, id;

#define my    node[me]
#define peers node[1 - me]
#define BASE  decision[my.base]
#define ON_DISK MAX(named[0], named[1])
#define IS_LAST(d) (decision[d].without_b && decision[d].without_disk)
#define PROPOSED (my.stored > my.base)
#define LEADS (my.role != SEEKING && (my.in & 1) != me)
#define MAY_PROPOSE (LEADS && !PROPOSED && (TERM_OF(my.base) != my.in || my.base < my.in * INDEX))
#define IS_ON (me == 1 || !a_is_off)
#ifdef OUTDATED_NODE_DECIDES
#define HAS_VOTE (me == 0 || !decision[my.stored].without_b)
#else
#define HAS_VOTE (me == 0 || !decision[MAX(my.stored, ON_DISK)].without_b)
#endif
#ifdef LATER_DECISION_IGNORED
#define SEES_NO_LATER 1
#else
#define SEES_NO_LATER (named[1] <= my.stored)
#endif
#ifdef RESTART_NEEDS_NO_VOTE
#define KNOWS_ENOUGH 1
#else
#define KNOWS_ENOUGH (had_quorum || SEES_NO_LATER)
#endif

inline commit() {
  x = MAX(my.stored, committed); low = (my.stored < committed -> my.stored : committed);
  do :: x > low -> x = decision[x].base :: else -> break od;
  assert(x == low);
  committed = MAX(my.stored, committed); my.base = my.stored; my.acts = 1
}

inline propose() {
  id = (TERM_OF(my.base) == my.in -> my.base + 1 : (my.in - 1) * INDEX + 1);
  decision[id].owner = BASE.owner; decision[id].marked = BASE.marked;
  decision[id].without_b = BASE.without_b; decision[id].without_disk = BASE.without_disk;
  decision[id].base = my.base; my.stored = id
}

inline lead(as, seen, found) {
  my.term = NEXT_TERM(MAX(my.term, seen)); my.in = my.term; my.role = as;
  my.stored = MAX(my.stored, found); my.base = my.stored; my.acts = 0;
  had_quorum = (me == 0 || had_quorum)
}

inline leave(n) { node[n].role = SEEKING; node[n].in = 0; node[n].base = 0; node[n].acts = 0 }

proctype Machine(bit me) {
  do
  :: d_step { my.role != SEEKING || my.runs -> leave(me); my.runs = 0 }
  :: d_step { my.role == JOINED -> leave(me) }
  :: d_step { me == 0 && !a_is_off -> leave(0); my.runs = 0; had_quorum = 0; a_is_off = 1 }
  :: d_step { me == 0 && a_is_off && peers.role != BY_ITSELF && (!was_forced || decision[named[1]].owner == 1) -> a_is_off = 0 }

  :: d_step { IS_ON && my.role == SEEKING && peers.role != HOLDS && HAS_VOTE && !decision[my.stored].without_disk &&
              NEXT_TERM(MAX(my.term, claimed)) <= TERMS ->
              x = ON_DISK; lead(HOLDS, claimed, x); claimed = my.term }
  :: d_step { me == 0 && IS_ON && my.role == SEEKING && IS_LAST(my.stored) && KNOWS_ENOUGH && NEXT_TERM(my.term) <= TERMS ->
              lead(BY_ITSELF, 0, 0) }
  :: d_step { me == 0 && my.role == HOLDS && IS_LAST(my.stored) -> my.role = BY_ITSELF }
  :: d_step { me == 1 && a_is_off && !was_forced && my.role == SEEKING && NEXT_TERM(MAX(peers.term, my.term)) <= TERMS ->
              x = ON_DISK; lead(BY_ITSELF, peers.term, x); was_forced = 1; committed = my.base; claimed = my.term;
              propose(); decision[id].owner = 1; decision[id].marked = 0; decision[id].without_b = 0; decision[id].without_disk = 0 }
  :: d_step { me == 1 && my.role == BY_ITSELF && named[1] == my.stored -> my.role = HOLDS }
  :: d_step { !a_is_off && my.role != JOINED && peers.role == SEEKING && NEXT_TERM(MAX(my.term, peers.term)) <= TERMS ->
              lead(JOINED, peers.term, peers.stored);
              peers.role = JOINED; peers.in = my.in; peers.term = my.in }

  :: d_step { MAY_PROPOSE && TERM_OF(my.base) != my.in -> propose() }
  :: d_step { MAY_PROPOSE && me == 0 && my.role == HOLDS && BASE.owner == 0 && !BASE.marked -> propose(); decision[id].marked = 1 }
  :: d_step { MAY_PROPOSE && me == 0 && my.role == HOLDS && my.acts && BASE.marked && !BASE.without_disk ->
              propose(); decision[id].without_b = 1;
#ifdef BOTH_VOTES_GO_AT_ONCE
              decision[id].without_disk = 1
#else
              decision[id].without_disk = BASE.without_b
#endif
            }
  /* Either vote may return first, and the mark is withdrawn with the second. */
  :: d_step { MAY_PROPOSE && my.role == JOINED && my.acts && BASE.without_disk -> propose(); decision[id].without_disk = 0 }
  :: d_step { MAY_PROPOSE && my.role == JOINED && my.acts && BASE.without_b -> propose(); decision[id].without_b = 0;
              decision[id].marked = BASE.without_disk }
  :: d_step { MAY_PROPOSE && my.role == HOLDS && BASE.owner != me && !BASE.marked && peers.role != JOINED && !peers.runs ->
              propose(); decision[id].owner = me }

  :: d_step { (my.role == HOLDS || my.role == BY_ITSELF) && TERM_OF(my.stored) == my.in && named[me] != my.stored -> named[me] = my.stored }
  :: d_step { PROPOSED && (my.role == BY_ITSELF || (my.role == HOLDS && named[me] == my.stored)) -> commit() }
  :: d_step { PROPOSED && LEADS && my.role == JOINED && peers.in == my.in -> commit(); peers.stored = my.stored; peers.base = my.stored; peers.acts = 1 }

  :: d_step { my.acts && !my.runs && BASE.owner == me -> my.runs = 1; assert(!peers.runs) }
  od
}

init { atomic { run Machine(0); run Machine(1) } }
