// Judges what apps saw of queues and topics. A violation begins with the name of its rule:
//
//   lost         What was taken, or was seen, is received until it is acknowledged or removed on
//                purpose. A transaction, the copies of a publish, and an acknowledgement with its
//                sends happen whole or not at all.
//   phantom      What is received was sent to that queue, not refused, and committed.
//   twice        An id is one message, however often it was sent, and is in one place at a time.
//   returned     What was acknowledged or purged stays away, but for those whom a rewind names.
//   rewind       A rewind brings back all that was acknowledged since its time.
//   early        Nothing is received during a lease or delay.
//   receipt      A receipt counts while its lease is the latest and runs, and only then.
//   order        The messages of a key come in order, to one receive at a time. Only a receive of
//                runs gets one again while later ones of its run are leased.
//   selection    A receive gets only the tags that it asks for.
//   dead letter  Receives are counted, and a message is a dead letter when it should be.
//   transaction  It is decided once, and its producer is asked until then and no longer.
//   definition   Revisions grow, and a change succeeds only on the revision that it expects.
//
// An operation whose outcome is unknown excuses whatever it could have caused, and obliges to
// nothing, until some of its effect is seen.
#pragma once

#include <string>
#include <vector>

#include "test/sim/history/queue_operation.h"

namespace causeway::sim {

// Effect: what was done to a part that has moved names the set where that part is in the end, so
// that a message has one place. `moves` are in their order.
void follow_moves(std::vector<QueueOperation>& history, const std::vector<QueueMove>& moves);

// The history must end with empty queues. At most three violations of each rule are told.
[[nodiscard]] std::vector<std::string> check_queues(std::vector<QueueOperation> history);

[[nodiscard]] std::string text_of(const QueueOperation& operation);

}  // namespace causeway::sim
