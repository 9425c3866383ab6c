// This node's answers to the questions of presence.h, gathered from its gateway loops.
// docs/formats/client-questions.md has their forms. Admin loop.
#pragma once

#include "gateway/admin/api/nodes/questions.h"

namespace causeway::net {
class Gateway;
}
namespace causeway::router {
class Qos0Refusals;
}

namespace causeway::sessions {

// Effect: adds the questions. `loop` must not run after the gateway has ended.
void answer_about_clients(io::Loop& loop, api::Questions& questions, net::Gateway& gateway,
                          const router::Qos0Refusals& qos0_refusals);

}  // namespace causeway::sessions
