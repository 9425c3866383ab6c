#include "gateway/program/serve/kafka/broker_watch.h"

#include <algorithm>
#include <utility>

#include "cluster/members/vitals.h"

namespace causeway::root {
namespace {

constexpr const char* kBrokerQuestion = "kafka-addresses";
constexpr MonoMs kBrokerLookMs = 250;
// A node asks about twenty others in a second, however many there are.
constexpr MonoMs kBrokerAskEachMs = 50;
constexpr MonoMs kBrokerAskMs = 1'000;

}  // namespace

BrokerWatch::BrokerWatch(io::Loop& loop, node::Node& node, api::Questions& questions,
                         const kafka::Topology& alone, Changed changed)
    : loop_(loop),
      node_(node),
      changed_(std::move(changed)),
      known_(alone),
      told_(alone),
      timer_(loop, [this] { look(); }) {
    questions.add(kBrokerQuestion,
                  [own = kafka::text_of(alone.nodes.at(alone.self))](
                      std::string_view, api::Questions::Reply reply) { reply(own); });
    timer_.start(0);
}

void BrokerWatch::look() {
    node_.vitals(loop_, [this](const node::Vitals& vitals) {
        take_vitals(vitals);
        timer_.start(kBrokerLookMs);
        if (loop_.now_ms() >= ask_at_ && !std::exchange(asking_, true)) {
            node_.ask_nodes(loop_, kBrokerQuestion,
                            [this](const auto& answers) { take_answers(answers); });
        }
    });
}

void BrokerWatch::take_vitals(const node::Vitals& vitals) {
    std::set<NodeId> heard;
    for (const auto& [id, member] : vitals.members) {
        if (member.is_reachable || id == known_.self) {
            heard.insert(id);
        } else {
            known_.nodes.erase(id);
        }
    }
    if (heard != heard_) {
        heard_ = std::move(heard);
        ask_at_ = 0;
    }
    for (const auto& [set, group] : vitals.groups) {
        if (group.leader) {  // during an election, clients stay where they are
            known_.leaders[set] = group.leader;
        }
    }
    tell();
}

void BrokerWatch::take_answers(const std::vector<node::NodeAnswer>& answers) {
    std::map<NodeId, kafka::Addresses> nodes{{known_.self, known_.nodes.at(known_.self)}};
    for (const node::NodeAnswer& answer : answers) {
        if (answer.text) {
            nodes[answer.node] = kafka::addresses_in(*answer.text);
        } else if (heard_.contains(answer.node)) {  // only its main thread is busy
            nodes[answer.node] = known_.nodes[answer.node];
        }
    }
    known_.nodes = std::move(nodes);
    asking_ = false;
    ask_at_ = loop_.now_ms() + std::max(kBrokerAskMs, kBrokerAskEachMs * answers.size());
    tell();
}

void BrokerWatch::tell() {
    if (known_ != told_) {
        told_ = known_;
        changed_(told_);
    }
}

}  // namespace causeway::root
