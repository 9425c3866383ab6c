#include "gateway/program/serve/declared_queues.h"

#include <span>

namespace causeway::root {

std::vector<node::QueueDeclaration> declared_queues(const rules::RuleSet& set,
                                                    const rules::RuleSet* canary) {
    std::vector<node::QueueDeclaration> queues;
    for (const rules::RuleSet* from : {&set, canary}) {
        for (const auto& queue :
             from == nullptr ? std::span<const rules::QueueConfig>() : from->queues()) {
            if (from == &set || set.find_queue(queue.name) == nullptr) {
                queues.push_back({queue.name, queue.max_messages, queue.max_bytes,
                                  queue.visibility_timeout_s, queue.retention_s,
                                  queue.max_receive_count, queue.dead_letter});
            }
        }
    }
    return queues;
}

}  // namespace causeway::root
