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

// Libraries know a FIFO queue by its name. They would work on several messages of one group at once
// if another ordered queue gave them these.
[[nodiscard]] bool is_fifo(std::string_view name, const queues::Definition& queue);
[[nodiscard]] bool deduplicates_by_group(const queues::Definition& queue);
[[nodiscard]] std::uint32_t message_bytes_max(const queues::Definition& queue);

// Effect: does to `queue` what a request to create it, or to change its attributes, tags or
// permissions, asks for. After an error it is half changed.
[[nodiscard]] Or<void> edit(const Request& request, const Site& site, queues::Definition& queue);
// Of a CreateQueue that finds the queue there. Errors: an attribute that it names differs.
[[nodiscard]] Or<void> check_same(const Request& request, const Site& site,
                                  const queues::Definition& queue);

// The queue that the request's RedrivePolicy names; empty: none.
[[nodiscard]] std::string dead_letter_of(const Request& request);
// Errors: that queue does not exist, is of the other kind, or its RedriveAllowPolicy is against it.
[[nodiscard]] Or<void> check_dead_letter(const Request& request, const queues::Definition& target);

[[nodiscard]] Or<Json> attributes_result(const Request& request, const Site& site,
                                         const queues::Description& queue);
[[nodiscard]] Json moves_result(const Request& request, const Site& site,
                                const queues::Description& queue);

}  // namespace causeway::sqs
