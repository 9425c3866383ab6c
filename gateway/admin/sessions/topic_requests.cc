// Who gets a topic, and what is retained.
#include <algorithm>
#include <map>
#include <vector>

#include "core/message/topic.h"
#include "gateway/admin/sessions/request.h"
#include "rules/engine/rule_set.h"

namespace causeway::sessions {
namespace {

using api::Json;

constexpr std::string_view kNoTopicFilter =
    "filter: must be a topic filter such as plant/+/state, in which + and # are whole levels and # "
    "is the last";

Json rules_that_read(const rules::RuleSet* set, std::string_view topic) {
    Json names = Json::array();
    if (set == nullptr || !set->interested(topic)) {
        return names;
    }
    const auto matches = [topic](const std::string& from) { return topic_matches(from, topic); };
    for (const rules::RuleInfo& rule : set->rules()) {
        if (rule.enabled && std::any_of(rule.sources.begin(), rule.sources.end(), matches)) {
            names.push_back(rule.id);
        }
    }
    return names;
}

void read_retained_page(const SharedRequest& request, const SetsLink::Read& take) {
    if (!request->filter.empty() && !valid_topic_filter(request->filter)) {
        return request->refuse(400, kNoTopicFilter);
    }
    request->page.kind = session_admin::Query::Kind::kRetained;
    request->page.text = request->filter;
    request->context.sets.read_page(request->page, [request, take](Reading& reading) {
        request->set_next(reading.parts.front().stopped_at);
        take(reading);
    });
}

void find_retained(const SharedRequest& request, session_admin::Query::Kind kind,
                   const std::function<void(const session_admin::MessageView&)>& take) {
    if (!valid_topic_name(request->name)) {
        return request->refuse(400, "a topic has no + or #; give a filter as ?filter=");
    }
    SetsLink& sets = request->context.sets;
    const session_admin::Query query{kind, request->name};
    sets.read(query, [request, take](const Reading& reading) {
        if (!request->take_all(reading)) {
            return;
        }
        if (reading.parts.front().retained.empty()) {
            request->refuse(404, "no message is retained under this topic");
        } else {
            take(reading.parts.front().retained.front());
        }
    });
}

// `left` counts the topics of the request that are not forgotten yet.
void forget_topics(const SharedRequest& request, const std::vector<std::string>& topics,
                   const std::shared_ptr<std::size_t>& left) {
    std::map<GroupId, session_admin::Command> commands;
    for (const std::string& topic : topics) {
        session_admin::Command& command = commands[request->context.sets.home(topic)];
        command.action = session_admin::Command::Action::kForgetRetained;
        command.names.push_back(topic);
    }
    for (const auto& [set, command] : commands) {
        const auto done = [request, left, names = command.names](const Steered& steered) {
            if (steered.code == ResultCode::kMoved) {
                forget_topics(request, names, left);
            } else if (request->take(steered) && (*left -= names.size()) == 0) {
                request->answer();
            }
        };
        request->context.sets.perform(slot_of(command.names.front()), command, done);
    }
}

void forget_retained(const SharedRequest& request,
                     const std::vector<session_admin::MessageView>& found) {
    request->body["cleared"] = found.size();
    if (found.empty()) {
        return request->answer();
    }
    std::vector<std::string> topics(found.size());
    std::ranges::transform(found, topics.begin(), &session_admin::MessageView::topic);
    forget_topics(request, topics, std::make_shared<std::size_t>(found.size()));
}

}  // namespace

void list_subscribers(const SharedRequest& request) {
    request->page.kind = session_admin::Query::Kind::kSubscribers;
    request->page.text = request->query("topic");
    if (!valid_topic_name(request->page.text)) {
        return request->refuse(400, "topic: must be a topic as it is published, without + or #");
    }
    request->context.sets.read_page(request->page, [request](const Reading& reading) {
        request->note_missing(reading);
        request->body["subscribers"] = request->show.subscribers(reading.parts.front());
        request->body["rules"] =
            rules_that_read(request->context.parts.active_rules().get(), request->page.text);
        request->set_next(reading.parts.front().stopped_at);
        request->answer();
    });
}

void list_retained(const SharedRequest& request) {
    read_retained_page(request, [request](const Reading& reading) {
        Json& all = request->body["retained"] = Json::array();
        for (const session_admin::MessageView& message : reading.parts.front().retained) {
            all.push_back(request->show.message(message));
            all.back()["handle"] = request->context.handles.show(message.topic);
        }
        request->note_missing(reading);
        request->answer();
    });
}

void show_retained(const SharedRequest& request) {
    const auto finish = [request](const session_admin::MessageView& message) {
        request->body = request->show.message(message);
        request->body["topic"] = message.topic;
        request->body.erase("topic_cut");
        request->answer();
    };
    find_retained(request, session_admin::Query::Kind::kRetainedOne, finish);
}

void clear_retained(const SharedRequest& request) {
    find_retained(
        request, session_admin::Query::Kind::kRetained,
        [request](const session_admin::MessageView& one) { forget_retained(request, {one}); });
}

void clear_retained_page(const SharedRequest& request) {
    if (request->filter.empty()) {
        return request->refuse(400, "filter: is required, with # as %23 and + as %2B in a URL");
    }
    read_retained_page(request, [request](const Reading& reading) {
        if (request->take_all(reading)) {
            forget_retained(request, reading.parts.front().retained);
        }
    });
}

}  // namespace causeway::sessions
