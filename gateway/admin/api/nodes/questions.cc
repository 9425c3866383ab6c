#include "gateway/admin/api/nodes/questions.h"

#include <algorithm>

#include "cluster/node/node.h"
#include "core/base/gather.h"

namespace causeway::api {

Questions::Questions(io::Loop& loop, node::Node& node, std::string node_name, Answerer others)
    : loop_(loop), node_(node), node_name_(std::move(node_name)), others_(std::move(others)) {
    node.answer_nodes(loop, [this](const std::string& question, Reply reply) {
        answer(question, std::move(reply));
    });
}

void Questions::answer(std::string_view question, Reply reply) const {
    const std::string_view word = question.substr(0, question.find(' '));
    if (const auto known = answerers_.find(word); known != answerers_.end()) {
        known->second(question.substr(std::min(word.size() + 1, question.size())),
                      std::move(reply));
    } else {
        others_(question, std::move(reply));
    }
}

void Questions::ask_all(std::string_view word, std::string_view details,
                        absl::AnyInvocable<void(std::vector<NodeSays>)> take) {
    // The parts are this node and all others.
    const auto all = gather<std::vector<NodeSays>>(2, std::move(take));
    all->whole.push_back({node_name_, {}});
    const std::string question = std::string(word).append(" ").append(details);
    node_.ask_nodes(loop_, question, [all](std::vector<node::NodeAnswer> answers) {
        for (node::NodeAnswer& one : answers) {
            all->whole.push_back({std::move(one.name), std::move(one.text)});
        }
        all->arrive();
    });
    answer(question, [all](std::string text) {
        all->whole.front().text = std::move(text);
        all->arrive();
    });
}

}  // namespace causeway::api
