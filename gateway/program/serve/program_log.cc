#include "gateway/program/serve/program_log.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include <spdlog/async.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/spdlog.h>

#include "core/base/one_line.h"
#include "gateway/admin/live/log_ring.h"

namespace causeway::root {
namespace {

constexpr std::chrono::seconds kEndMax{2};

// %*: the text as one line.
class OneLine final : public spdlog::custom_flag_formatter {
public:
    void format(const spdlog::details::log_msg& message, const std::tm&,
                spdlog::memory_buf_t& out) override {
        const std::string line = one_line({message.payload.data(), message.payload.size()});
        out.append(line.data(), line.data() + line.size());
    }
    [[nodiscard]] std::unique_ptr<custom_flag_formatter> clone() const override {
        return std::make_unique<OneLine>();
    }
};

// Standard output. Lines are written and flushed by the log's own thread.
class Output final : public spdlog::sinks::stdout_color_sink_mt {
public:
    void log(const spdlog::details::log_msg& message) override {
        const auto since = message.time.time_since_epoch() / std::chrono::milliseconds(1);
        const int level = std::clamp(message.level, spdlog::level::debug, spdlog::level::err);
        recent_.add(static_cast<std::uint64_t>(since),
                    static_cast<std::size_t>(level - spdlog::level::debug),
                    {message.payload.data(), message.payload.size()});
        spdlog::sinks::stdout_color_sink_mt::log(message);
    }
    [[nodiscard]] const live::LogRing& recent() const { return recent_; }
    std::future<void> next_flush() {
        const std::lock_guard lock(flush_mutex_);
        return flushed_.emplace().get_future();
    }
    void flush() override {
        spdlog::sinks::stdout_color_sink_mt::flush();
        const std::lock_guard lock(flush_mutex_);
        if (flushed_) {
            flushed_->set_value();
            flushed_.reset();
        }
    }

private:
    live::LogRing recent_;
    std::mutex flush_mutex_;
    std::optional<std::promise<void>> flushed_;
};

}  // namespace

void start_log(const std::string& level) {
    spdlog::init_thread_pool(kLogLinesMax, 1);
    spdlog::set_default_logger(std::make_shared<spdlog::async_logger>(
        "", std::make_shared<Output>(), spdlog::thread_pool(),
        spdlog::async_overflow_policy::overrun_oldest));
    spdlog::set_level(spdlog::level::from_str(level));
    auto formatter = std::make_unique<spdlog::pattern_formatter>();
    formatter->add_flag<OneLine>('*').set_pattern("%Y-%m-%dT%H:%M:%S.%e %^%l%$ %*");
    spdlog::set_formatter(std::move(formatter));
}

const live::LogRing& recent_log() {
    return dynamic_cast<const Output&>(*spdlog::default_logger()->sinks().front()).recent();
}

void tell_lost_lines() {
    static std::size_t told = 0;
    const auto writer = spdlog::thread_pool();
    // While it is full, this line would take the place of another.
    if (writer == nullptr || writer->queue_size() > kLogLinesMax / 2) {
        return;
    }
    const std::size_t lost = writer->overrun_counter();
    if (lost > told) {
        spdlog::warn("{} lines of this log were lost: standard output was not read", lost - told);
    }
    told = lost;
}

void end_log() {
    const auto logger = spdlog::default_logger();
    const auto output = std::dynamic_pointer_cast<Output>(logger->sinks().front());
    if (output != nullptr) {
        const std::future<void> flushed = output->next_flush();
        logger->flush();  // only asks for it, behind what waits
        flushed.wait_for(kEndMax);
    }
}

}  // namespace causeway::root
