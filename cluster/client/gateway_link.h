// A gateway loop's Submitter on threads: the Streams machine with a mailbox to be told through and
// timers for its ticks and beats. Gateway loop only, but for deliver(), deliver_news() and
// backlog().
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "cluster/client/notification_backlog.h"
#include "cluster/client/streams.h"
#include "core/io/mailbox.h"
#include "core/io/timer.h"

namespace causeway::node {

class GatewayLink final : public Streams {
public:
    // `caught_up`: what waited for this loop may go on.
    GatewayLink(io::Loop& loop, const StreamsOptions& options, SubmitterEvents& events, Send send,
                io::Task caught_up);

    void flush() override;

    // Effect: the loop takes the message in its turn. Any thread; messages of one stay in order.
    void deliver(ToLoop message) { mailbox_.push(Letter{std::move(message), {}}); }
    // The same for news that backlog() has admitted.
    void deliver_news(ToLoop news, const NotificationBacklog::NotificationSize& weight) {
        mailbox_.push(Letter{std::move(news), weight});
    }
    NotificationBacklog& backlog() { return backlog_; }

private:
    struct Letter {
        std::optional<ToLoop> message;  // nullopt: only asks for another turn
        NotificationBacklog::NotificationSize weight;     // no bytes: it is no news
    };
    MonoMs wake() override;
    void receive(std::vector<Letter>& letters);

    io::Loop& loop_;
    NotificationBacklog backlog_;
    io::Task caught_up_;
    io::Mailbox<Letter> mailbox_;
    std::deque<Letter> later_;  // more than one turn takes
    std::vector<ToLoop> turn_;
    io::Timer timer_;
    io::Timer beat_;
};

}  // namespace causeway::node
