// A set takes back what a partner has held for it (core/message/cover.h, INV-late-marked). Nothing
// of it is refused. Its leader normally serves nobody meanwhile, but nothing here relies on that:
// a message is marked as late whenever a later one of its publisher may have come first.
// Apply thread only.
#pragma once

#include <string>
#include <string_view>

#include "core/message/cover.h"
#include "core/state/publish.h"
#include "core/state/queue/service.h"

namespace causeway::state {

class HandBack {
public:
    // The parts it works with.
    struct Uses {
        Peers& peers;
        Covering& covering;
        Publisher& publisher;
        QueueService& queues;
        const SessionTable& table;
        Fences& fences;
        const Retained& retained;
    };
    HandBack(Context& context, const Uses& uses) : context_(context), uses_(uses) {}

    // The items of the kinds kCovered and kCoverEnd.
    void take(GroupId partner, std::string_view bytes);
    void take_mark(GroupId partner, CoverNumber number);
    // Of CoverOrder::Action::kReturn.
    ResultCode serve_anyway(const CoverOrder& order);

private:
    void take_publish(GroupId partner, const Publish& publish, bool late);
    void take_send(GroupId partner, ByteReader fields, bool late);
    // The connection of the publish has been followed by another, or has ended.
    bool is_superseded(const Publish& publish);
    [[nodiscard]] std::string marked(std::string_view body) const;
    // The whole command, marked but for its queues, which do that themselves. It retains nothing in
    // the place of a newer message.
    [[nodiscard]] std::string marked(Publish publish) const;
    // Effect: Context::late, and the counters.
    void judge(bool late);

    Context& context_;
    Uses uses_;
};

}  // namespace causeway::state
