/* SPDX-License-Identifier: MIT
   A model, for Spin, of how a slot with one document moves between shards of two members
   (src/node/shards/handover.h). Run it with tests/model/handover.py.

   It has maps that arrive late, feeds that lag, moves that are cancelled or go back or onward, and
   disks that are lost or replaced by a backup. It lacks concurrent edits of the map, epochs, and
   the loss of a whole shard; the simulator has those.

   It checks three things:
     two_disks  an edit with `replicated:2` is on two disks, less one for each lost disk
     exists     a node that answers for the slot has the document
     settled    left alone, the nodes end with all edits at the owner, and none anywhere else

   Each of these switches takes out one precaution, and must make a check fail:
     NO_STAMP   a recipient confirms, whatever its own map says
     NO_RESET   a confirmation still counts after the slot was assigned anew
     NO_ROSTER  confirmations count although the recipients know different members
     NO_TOUCH   a confirmation still counts after the holder has stored more */
#ifndef SHARDS
#define SHARDS 2
#endif
#ifndef MOVES
#define MOVES 2
#endif
#ifndef WRITES
#define WRITES 1
#endif
#ifndef FAULTS
#define FAULTS 1
#endif
#define N (2 * SHARDS)
#define NONE 7
#define mate(n) ((n) ^ 1) /* the other member of the shard of node n */

/* The assignments that the slot has had: `at` serves it since a time, and `to` is getting it. The
   index is the stamp. The `from` lines are not part of it, and here all nodes see them at once. */
byte at[2 * MOVES + 1], to[2 * MOVES + 1] = NONE, since[2 * MOVES + 1] = 1, decided[2 * MOVES + 1];
byte newest, from, moves, faults;

/* A document is a set of edits, one bit each. Edit 1 is on both disks of shard 0 at the start. */
byte written = 1, acked = 1;
byte doc[N], map[N], held[N]; /* on disk. held: since when, or 0 */
byte feed[N];                 /* entries in the mate's feed that this node has yet to apply */
byte waits[N];                /* edits whose authors wait here for `replicated:2` */
bool behind[N];               /* it has a new disk, and has not caught up */
byte roster[N] = 1;           /* the processes of its shard, as it knows them */
byte answer[2 * N];           /* for each holder: the rosters that its two recipients have sent */
byte confirmed[N];            /* for each holder: the recipients that have all that it has */
byte received[N];             /* ... and those that have all but the last edits, and hold the slot */
byte backup = NONE, backup_doc, backup_map, backup_held;
hidden byte i, target;

#define serves(n) (at[map[n]] == (n) / 2)
#define wants(n) (serves(n) || to[map[n]] == (n) / 2)
#define foreign(n) (!wants(n) && (doc[n] || held[n]))
#define draining(n) (from >> (n) / 2 & 1)
#define same(n, m) (map[n] == map[m])
#define complete(n) (serves(n) && held[n] >= since[map[n]])
#define answers(n) (!behind[n] && complete(n))
#define has(n, e) ((n) < N && (doc[(n) % N] & (e)) -> 1 : 0)
#define disks(e) (has(0, e) + has(1, e) + has(2, e) + has(3, e) + has(4, e) + has(5, e))
#define kept(e) (!(acked & (e)) || disks(e) + faults >= 2)
#define two_disks (kept(1) && kept(2) && kept(4))

#ifdef NO_STAMP
#define takes(t) (!behind[t])
#else
#define takes(t) (!behind[t] && same(n, t))
#endif
#ifdef NO_ROSTER
#define agree(n) true
#else
#define agree(n) (answer[2 * (n)] == answer[2 * (n) + 1])
#endif

inline start_over(x) { confirmed[x] = 0; received[x] = 0; answer[2 * x] = 0; answer[2 * x + 1] = 0 }

inline learn(x, stamp) {
  map[x] = stamp;
#ifndef NO_RESET
  start_over(x)
#endif
}

inline merge(x, edits) {
#ifndef NO_TOUCH
  if :: edits & ~doc[x] -> confirmed[x] = 0 :: else fi;
#endif
  doc[x] = doc[x] | edits
}

inline hold(x) {
  i = (serves(x) -> since[map[x]] : decided[map[x]]);
  if :: held[x] < i -> held[x] = i; confirmed[x] = 0 :: else fi
}

/* Assigns the slot anew, to the shards `i` and `target`. */
inline assign() {
  since[newest + 1] = (i == at[newest] -> since[newest] : decided[newest]);
  decided[newest + 1] = newest + 2;
  newest++; at[newest] = i; to[newest] = target
}

/* To whom node n offers the slot: to the shard that is getting it, or else to its owner. */
#define offers_to(n) (complete(n) -> to[map[n]] : (!wants(n) && draining(n) -> at[map[n]] : NONE))
#define recipient(k) ((2 * offers_to(n) + k) % N)
#define OFFER(k) d_step { \
  offers_to(n) != NONE && !behind[n] && takes(recipient(k)) && \
  (!(confirmed[n] >> k & 1) || answer[2 * n + k] != roster[recipient(k)]) -> \
    t = recipient(k); merge(t, doc[n]); \
    if :: held[n] -> hold(t); received[n] = received[n] | 1 << k :: else fi; \
    confirmed[n] = confirmed[n] | 1 << k; answer[2 * n + k] = roster[t]; t = 0 }
#define LEARN(k) d_step { map[n] + k <= newest -> learn(n, map[n] + k) }

/* What a node does by itself. Any time may pass between two steps. */
proctype node(byte n) {
  byte t;
end:
  do
  :: LEARN(1) :: LEARN(2) :: LEARN(3) :: LEARN(4) :: LEARN(5) :: LEARN(6)
  :: OFFER(0) :: OFFER(1)
  /* It applies the mate's feed, wherever the slot is. That gives the author `replicated:2`. */
  :: d_step { feed[n] -> merge(n, feed[n]); acked = acked | (waits[mate(n)] & feed[n]);
       waits[mate(n)] = waits[mate(n)] & ~feed[n]; feed[n] = 0; assert(two_disks) }
  /* It catches up, and so the mate meets it. */
  :: d_step { behind[n] -> behind[n] = 0; roster[mate(n)] = roster[n];
       if :: map[mate(n)] > map[n] -> i = map[mate(n)]; learn(n, i) :: else fi;
       if :: wants(n) -> i = doc[mate(n)]; merge(n, i) :: else fi }
  /* It compares with a mate that holds the slot. */
  :: d_step { !behind[n] && same(n, mate(n)) && !complete(n) && answers(mate(n)) ->
       i = doc[mate(n)]; merge(n, i); hold(n) }
  /* It lets the target serve the slot. */
  :: d_step { map[n] == newest && serves(n) && to[newest] != NONE && received[n] == 3 && agree(n) ->
       from = from | 1 << n / 2; i = to[newest]; target = NONE; assign() }
  /* It deletes. */
  :: d_step { foreign(n) && confirmed[n] == 3 && agree(n) -> doc[n] = 0; held[n] = 0;
       assert(two_disks) }
  /* It writes or deletes the `from` line of its shard. */
  :: d_step { foreign(n) && !behind[n] && !draining(n) -> from = from | 1 << n / 2 }
  :: d_step { draining(n) && map[n] == newest && same(n, mate(n)) && !behind[n] &&
       !behind[mate(n)] && !foreign(n) && !foreign(mate(n)) -> from = from & ~(1 << n / 2) }
  od
}

/* What clients and bad luck do to a node. The members of a shard are alike, so only the first
   loses its disk. */
inline disturb(n) {
  if
  :: d_step { answers(n) && !(doc[n] & 1) -> assert(false) } /* exists */
  :: d_step { answers(n) && written < (2 << WRITES) - 1 -> i = written + 1; written = written | i;
       waits[n] = waits[n] | i; feed[mate(n)] = feed[mate(n)] | i; merge(n, i) }
  :: d_step { faults < FAULTS && n % 2 == 0 && backup == NONE ->
       backup = n; backup_doc = doc[n]; backup_map = map[n]; backup_held = held[n] }
  :: d_step { faults < FAULTS && n % 2 == 0 && (backup == NONE || backup == n) -> faults++;
       doc[n] = backup_doc; map[n] = backup_map; held[n] = backup_held;
       backup = NONE; backup_doc = 0; backup_map = 0; backup_held = 0;
       feed[n] = 0; feed[mate(n)] = 0; waits[n] = 0; behind[n] = 1; roster[n] = 1 + faults;
       start_over(n); assert(two_disks) }
  fi
}

init {
  atomic {
    doc[0] = 1; doc[1] = 1; held[0] = 1; held[1] = 1;
    run node(0); run node(1); run node(2); run node(3);
#if SHARDS > 2
    run node(4); run node(5)
#endif
  }
  do
  /* The operator moves the slot to the next shard, or cancels the move. */
  :: d_step { moves < MOVES -> moves++; i = at[newest];
       target = (to[newest] == NONE -> (i + 1) % SHARDS : NONE); assign() }
  :: disturb(0) :: disturb(1) :: disturb(2) :: disturb(3)
#if SHARDS > 2
  :: disturb(4) :: disturb(5)
#endif
  :: break
  od;
  timeout; /* no node has anything left to do */
  d_step {
    assert(!from && to[newest] == NONE);
    for (i : 0 .. N - 1) {
      assert((i / 2 == at[newest] -> complete(i) && (doc[i] & acked) == acked : !doc[i])) /* settled */
    }; skip
  }
}
