// A queue's definition as SQS's attributes and tags, and its jobs as move tasks. What has no
// setting of ours is kept in Document::sqs under the attribute's name. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "gateway/http/aws/forms.h"
#include "gateway/queues/client/catalog.h"
#include "gateway/queues/sqs/request.h"

namespace causeway::sqs {

// SQS libraries know a FIFO queue by its name. If an ordered queue of another name gave them
// several messages of one group, they would work on these at once.
[[nodiscard]] bool is_fifo(std::string_view name, const queues::Definition& queue);
[[nodiscard]] bool deduplicates_by_group(const queues::Definition& queue);
[[nodiscard]] std::uint32_t message_bytes_max(const queues::Definition& queue);

// Effect: changes `queue` as a request asks that creates it or sets its attributes, tags or
// permissions. After an error `queue` is half changed.
[[nodiscard]] Or<void> edit(const Request& request, const Site& site, queues::Definition& queue);
// For a CreateQueue whose queue exists already. Errors: an attribute of the request differs.
[[nodiscard]] Or<void> check_same(const Request& request, const Site& site,
                                  const queues::Definition& queue);
// Errors: the request was not performed, because it would have deleted this at once.
[[nodiscard]] Or<void> check_deletion(const Request& request, const queues::Deletion& deletion);

// The queue that the request's RedrivePolicy names; empty: none.
[[nodiscard]] std::string dead_letter_of(const Request& request);
// Errors: `target` does not exist, is of the other kind, or its RedriveAllowPolicy forbids the use.
[[nodiscard]] Or<void> check_dead_letter(const Request& request, const queues::Definition& target);

[[nodiscard]] Or<Json> attributes_result(const Request& request, const Site& site,
                                         const queues::Description& queue);
[[nodiscard]] Json moves_result(const Request& request, const Site& site,
                                const queues::Description& queue);

}  // namespace causeway::sqs
