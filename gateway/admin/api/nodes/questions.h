// Questions about what each node knows by itself, such as its connections or its steps of a trace.
// Every node answers, also one without an API. Admin loop.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/functional/any_invocable.h>

namespace causeway::io {
class Loop;
}
namespace causeway::node {
class Node;
}

namespace causeway::api {

struct NodeSays {
    std::string node;  // its name
    // nullopt: no answer within a second. "{}": the node's version does not know the question.
    std::optional<std::string> text;
};

class Questions {
public:
    // Takes an answer of at most 8 MiB, once, now or later.
    using Reply = absl::AnyInvocable<void(std::string)>;
    using Answerer = std::function<void(std::string_view details, Reply reply)>;

    // `others` gets the full text of any question whose first word has no answerer from add(). The
    // loop must not run after this object is destroyed.
    Questions(io::Loop& loop, node::Node& node, std::string node_name, Answerer others);
    Questions(const Questions&) = delete;
    Questions& operator=(const Questions&) = delete;

    void add(std::string word, Answerer answerer) {
        answerers_[std::move(word)] = std::move(answerer);
    }

    // Effect: `take` is called later with what every node says, this one first.
    void ask_all(std::string_view word, std::string_view details,
                 absl::AnyInvocable<void(std::vector<NodeSays>)> take);

    [[nodiscard]] const std::string& node_name() const { return node_name_; }

private:
    void answer(std::string_view question, Reply reply) const;

    io::Loop& loop_;
    node::Node& node_;
    std::string node_name_;
    Answerer others_;
    std::map<std::string, Answerer, std::less<>> answerers_;
};

}  // namespace causeway::api
