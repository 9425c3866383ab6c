#include "gateway/admin/api/questions.h"

#include <algorithm>
#include <memory>

#include "cluster/node/node.h"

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
    struct Asking {
        std::vector<NodeSays> said;
        absl::AnyInvocable<void(std::vector<NodeSays>)> take;
        int missing = 2;  // this node, and all others

        void one_less() {
            if (--missing == 0) {
                take(std::move(said));
            }
        }
    };
    auto all = std::make_shared<Asking>(Asking{{NodeSays{node_name_, {}}}, std::move(take)});
    const std::string question = std::string(word).append(" ").append(details);
    node_.ask_nodes(loop_, question, [all](std::vector<node::NodeAnswer> answers) {
        for (node::NodeAnswer& one : answers) {
            all->said.push_back({std::move(one.name), std::move(one.text)});
        }
        all->one_less();
    });
    answer(question, [all](std::string text) {
        all->said.front().text = std::move(text);
        all->one_less();
    });
}

}  // namespace causeway::api
