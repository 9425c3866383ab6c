#include "test/sim/cluster/ordered_sender.h"

#include <algorithm>
#include <set>

#include <absl/strings/str_cat.h>

#include "core/message/body.h"
#include "core/message/cover.h"
#include "core/queue/attributes.h"

namespace causeway::sim {

void OrderedSender::act() {
    world_.after(world_.delay(20 * kMs, 200 * kMs), [this] { act(); });
    const Fleet::Gateway to = fleet_.pick_gateway();
    if (to.gateway == nullptr || fleet_.finishing || world_.now() < waits_until_) {
        return;
    }
    waits_until_ = world_.now() + kSecond;
    to.host->soon(world_.delay(100, 3 * kMs), [this, gateway = to.gateway] {
        call(*gateway);
        gateway->flush();
    });
}

void OrderedSender::call(SimGateway& gateway) {
    if (defined_at_ == 0) {
        mq::Define define;
        define.settings.ordered = define.settings.standby = true;
        gateway.calls().call({queue_, define}, [this](const mq::Answer& answer) {
            defined_at_ = answer.fault == mq::Fault::kNone ? world_.now() : defined_at_;
        });
        return;
    }
    const std::uint64_t number = acknowledged_ + 1;
    const std::string id = std::to_string(number);
    const std::string body = make_body({}, id);
    mq::Send send{{mq::Message{}}};
    send.messages[0].body = body;
    send.messages[0].deduplication_id = id;
    send.standby = true;
    if (unanswered_[number]++ != 0) {
        given_up_.insert(number);
    }
    gateway.calls().call({queue_, send}, [this, number](const mq::Answer& answer) {
        unanswered_[number] -= answer.fault == mq::Fault::kUnknown ? 0 : 1;
        if (answer.fault == mq::Fault::kNone && answer.outcomes.at(0).fault == mq::Fault::kNone) {
            acknowledged_ = std::max(acknowledged_, number);
            world_.note(absl::StrCat("set ", answer.set.value(), " has taken order ", number));
        }
        waits_until_ = 0;
    });
}

std::string OrderedSender::judge(const state::Machine& home, CoverTotals& totals) const {
    mq::Query query;
    query.kind = mq::Query::Kind::kMessages;
    query.name = queue_;
    query.max = mq::kReceiveMax;
    std::set<std::uint64_t> found;
    for (bool more = acknowledged_ != 0; more;) {
        const RecordsFound page = home.read_records({mq::record_key_of(query), false, {}, 1});
        mq::View view;
        CW_CHECK(mq::decode(page.records.at(0).value, view));
        for (const mq::Held& held : mq::messages_of(view.messages)) {
            const BodyView body = parse_body(held.message.body);
            const std::uint64_t number = std::stoull(std::string(body.payload));
            const bool late = !mq::attribute_of(held.message.attributes, kLateProperty).empty();
            if (!late && !given_up_.contains(number) && !found.empty() &&
                number < *found.rbegin()) {
                return absl::StrCat("order: order ", number, " was overtaken, and is not marked");
            }
            if (!found.insert(number).second) {
                return absl::StrCat("queue twice: order ", number);
            }
            totals.late_sends += late ? 1 : 0;
        }
        more = view.more;
        query.cursor = view.cursor;
    }
    totals.sends = acknowledged_;
    return std::ranges::count_if(found, [this](auto n) { return n <= acknowledged_; }) ==
                   static_cast<std::ptrdiff_t>(acknowledged_)
               ? ""
               : "queue lost: an order that was acknowledged";
}

}  // namespace causeway::sim
