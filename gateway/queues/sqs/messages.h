// Turns SQS's actions on messages into queue commands, and their answers into SQS's results. Pure;
// any thread.
#pragma once

#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/http/aws/forms.h"
#include "gateway/queues/client/catalog.h"
#include "gateway/queues/sqs/request.h"

namespace causeway::sqs {

// send_of() and receipts_of() make one item for each entry without a problem, and set the problem
// of entries that do not suit the queue. The messages point into the arguments.
[[nodiscard]] mq::Send send_of(Request& request, const queues::Definition& queue,
                               std::string_view sender, std::deque<std::string>& storage);
[[nodiscard]] std::vector<queues::SetReceipt> receipts_of(Request& request, bool fifo);
// `outcomes` has one outcome for each item that send_of() or receipts_of() made.
[[nodiscard]] Or<Json> entries_result(const Request& request, bool fifo,
                                      const std::vector<mq::Outcome>& outcomes);

// `messages` are those of an answer of `set`. Whoever sent them, they come out as SQS's text.
[[nodiscard]] Json receive_result(const Request& request, const Site& site, bool fifo, GroupId set,
                                  std::string_view messages);

[[nodiscard]] Problem problem_of(mq::Fault fault, std::string_view queue);

}  // namespace causeway::sqs
