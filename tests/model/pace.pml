/* The pace of an idle pair's heartbeats (docs/internals/protocol.md, "The pace of heartbeats").

   permits.pml lets a node send and suspect at any moment, so safety does not depend on the pace. This model checks what the pace costs:
     - without a fault, no permit is older than 2H, as with a heartbeat every H;
     - a stall of less than suspect - H, or an outage of up to suspect - 2H, makes nobody suspect its peer;
     - after any fault, a node suspects its peer while its permit is at most suspect + H old, or 2 suspect if the last grant was late.

   A tick is H/4, and a packet arrives in the tick in which it was sent. The pair has just begun to rest. One fault begins between any
   two steps. Each node may stop being willing at any moment. Times are ages or remaining ticks. -DNAME removes a rule. */

#define H       4
#define SUSPECT 20
#ifndef REST
#define REST    (2 * H)
#endif
#define OLD     (2 * SUSPECT + 1)

mtype = { plain, call, answer, confirm, healthy, stall, outage, cut, over };

typedef Node {
  byte due;         /* until its next heartbeat */
  byte patience;    /* until it suspects its peer */
  byte permit_age;  /* of its newest heartbeat that was echoed */
  byte heard_age;   /* of the peer's newest heartbeat */
  bit willing, peer_willing, rested, awaits, late
};
Node node[2];
chan link[2] = [4] of { mtype, bit, byte };  /* by receiver: the turn, whether the sender is willing, and the age of the echo */

mtype fault = healthy;
byte hit;   /* bit i: node i stalls, or receives nothing */
byte left;  /* ticks of the fault */

#define my        node[me]
#define HIT(i)    (hit & (1 << (i)))
#define RUNS(i)   (fault != stall || !HIT(i))
#define SETTLED(i) (len(link[i]) == 0 && (node[i].due > 0 || !RUNS(i)))
#define JOINED    (node[0].patience > 0 && node[1].patience > 0)

hidden byte turn, peer_wills, age;

inline send(what) {
  link[1 - me] ! what, my.willing, my.heard_age
}

inline ask(what) {
  send(what);
  my.awaits = 1;
#ifdef NO_QUICK_CALLS
  my.due = REST
#else
  my.due = H / 2
#endif
}

inline beat() {
  if :: my.awaits -> my.willing = 0 :: else fi;
  if
  :: my.rested || (me == 0 && my.willing && my.peer_willing) -> ask(call)
  :: else -> send(plain); my.awaits = 0; my.due = H
  fi
}

inline complete() {
  my.awaits = 0;
  my.rested = (my.willing && my.peer_willing);
  my.due = (my.rested -> REST : H) + me - age;
#ifndef REST_COUNTS_AS_SILENCE
  if :: my.rested -> my.patience = SUSPECT + H - age :: else fi
#endif
}

inline receive() {
  my.heard_age = 0;
  my.peer_willing = peer_wills;
  if
  :: age < my.permit_age ->
    my.permit_age = age;
    if :: age < SUSPECT && my.patience < SUSPECT -> my.patience = SUSPECT; my.late = (age > H) :: else fi
  :: else
  fi;
  if :: (turn == answer || turn == confirm) && age < H / 2 -> complete(); my.late = 0 :: else fi;
  if
  :: turn == call -> ask(answer)
  :: turn == answer -> send(confirm)
  :: turn == plain && my.rested && !my.awaits -> beat()
  :: turn == plain && !my.rested && !my.awaits && my.due < H / 2 -> beat(); if :: !my.awaits -> my.due = H + 1 :: else fi
  :: else
  fi
}

/* A stalled node loses its packets here, which is harsher than a socket's queue. */
proctype Machine(bit me) {
  do
  :: d_step { JOINED && len(link[me]) > 0 -> link[me] ? turn, peer_wills, age; if :: !HIT(me) -> receive() :: else fi }
  :: d_step { JOINED && RUNS(me) && my.due == 0 -> beat() }
  :: d_step { my.willing && fault == healthy -> my.willing = 0 }
  od
}

inline tick(i) {
  if :: node[i].due > 0 -> node[i].due-- :: else fi;
  if :: node[i].permit_age < OLD -> node[i].permit_age++ :: else fi;
  if :: node[i].heard_age < OLD -> node[i].heard_age++ :: else fi;
  node[i].patience--;
  assert(fault != healthy || node[i].permit_age <= 2 * H);
  assert(fault == cut || node[i].patience > 0);
  assert(node[i].permit_age <= (node[i].late -> 2 * SUSPECT : SUSPECT + H))
}

init {
  atomic {
    node[0].due = REST; node[1].due = REST + 1;
    node[0].patience = SUSPECT + H; node[1].patience = SUSPECT + H;
    node[0].willing = 1; node[0].peer_willing = 1; node[0].rested = 1;
    node[1].willing = 1; node[1].peer_willing = 1; node[1].rested = 1;
    run Machine(0); run Machine(1)
  }
  do
  :: d_step { JOINED && SETTLED(0) && SETTLED(1) && (left > 0 || hit == 0 || fault == cut) ->
       tick(0); tick(1);
       if :: left > 0 -> left-- :: else fi
     }
  :: atomic { fault == healthy && node[0].willing && node[1].willing ->
       if :: fault = stall; left = SUSPECT - H - 1 :: fault = outage; left = SUSPECT - 2 * H :: fault = cut fi;
       if :: hit = 1 :: hit = 2 :: hit = 3 fi
     }
  :: d_step { (fault == outage || (fault == stall && len(link[0]) + len(link[1]) == 0)) -> fault = over; hit = 0; left = 0 }
  od
}
