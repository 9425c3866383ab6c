#include "test/sim/cluster/campus_link.h"

#include <memory>
#include <utility>

namespace causeway::sim {

struct CampusLink::Call {
    std::size_t to = 0;
    campus::Request request;
    campus::AnswerCallback answered;
};

CampusLink::CampusLink(World& world)
    : world_(world), delay_max_(world.random.chance(1, 3) ? 25 * kMs : 2 * kMs) {}

void CampusLink::call(std::size_t to, const campus::Request& request,
                      campus::AnswerCallback answered) {
    const auto call = std::make_shared<Call>(Call{to, {}, std::move(answered)});
    CW_CHECK(decode(encode(request), call->request) && request.is_allowed_from_other_campus());
    world_.after(world_.delay(500 * kMs, 10 * kSecond),
                 [this, call] { end(*call, fail("nothing has come over the link")); });
    world_.after(delay(), [this, call] {
        if (!is_cut()) {
            arrive(call);
        }
    });
}

void CampusLink::arrive(const std::shared_ptr<Call>& call) {
    const Faults::Nodes& nodes = sides_.at(call->to)->nodes;
    SimNode& node = *nodes[peers_.at(call->to) % nodes.size()];
    if (!node.alive()) {
        end(*call, fail("no address can be reached"));
        return;
    }
    node.ask_campus(call->request, [this, call](Result<std::string> answer) {
        if (answer) {
            on_answer(call->to, call->request, *answer);
        }
        world_.after(delay(), [this, call, answer = std::move(answer)] {
            if (!is_cut()) {
                end(*call, answer);
            }
        });
    });
}

void CampusLink::end(Call& call, Result<std::string> answer) {
    if (call.answered) {
        peers_.at(call.to) += answer ? 0 : 1;
        std::exchange(call.answered, nullptr)(std::move(answer));
    }
}

}  // namespace causeway::sim
