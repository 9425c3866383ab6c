#include "gateway/http/patience.h"

#include <map>
#include <memory>
#include <utility>

#include "core/io/timer.h"

namespace causeway::api {
namespace {

struct OwedAnswers {
    OwedAnswers(io::Loop& loop, io::HttpResponse late)
        : timers(loop, {},
                 [this, answer = std::move(late)](std::uint64_t id) { give(id, answer); }) {}

    void give(std::uint64_t id, io::HttpResponse response) {
        if (auto first = owed.extract(id)) {
            timers.cancel(first.mapped().second);
            first.mapped().first.respond(std::move(response));
        }
    }

    io::LoopTimers timers;
    std::map<std::uint64_t, std::pair<io::HttpResponder, io::TimerWheel::Id>> owed;
    std::uint64_t last_id = 0;
};

}  // namespace

Handler with_patience(io::Loop& loop, std::uint64_t wait_ms, io::HttpResponse late,
                      Handler handler) {
    return [answers = std::make_shared<OwedAnswers>(loop, std::move(late)), wait_ms,
            inner = std::move(handler)](Call& call) {
        const std::uint64_t id = ++answers->last_id;
        answers->owed.try_emplace(id, std::move(call.responder),
                                  answers->timers.arm_after(wait_ms, id));
        // Weak, since another thread may be the last to hold this responder.
        call.responder = io::HttpResponder::local(
            [weak = std::weak_ptr<OwedAnswers>(answers), id](io::HttpResponse response) {
                if (const auto there = weak.lock()) {
                    there->give(id, std::move(response));
                }
            });
        inner(call);
    };
}

}  // namespace causeway::api
