#include "gateway/program/serve/process/program_log.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <iostream>
#include <memory>
#include <mutex>
#include <optional>

#include <spdlog/async.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/stdout_color_sinks.h>
#include <spdlog/spdlog.h>
#include <nlohmann/json.hpp>

#include "core/base/one_line.h"
#include "core/io/thread_name.h"
#include "gateway/admin/live/log_ring.h"

namespace causeway::root {
namespace {

constexpr std::chrono::seconds kEndMax{2};

// %*: the text as one line, which in JSON is a string.
class OneLine final : public spdlog::custom_flag_formatter {
public:
    explicit OneLine(LogFormat format) : format_(format) {}

    void format(const spdlog::details::log_msg& message, const std::tm&,
                spdlog::memory_buf_t& out) override {
        std::string line = one_line({message.payload.data(), message.payload.size()});
        if (format_ == LogFormat::kJson) {
            line = nlohmann::json(line).dump();
        }
        out.append(line.data(), line.data() + line.size());
    }
    [[nodiscard]] std::unique_ptr<custom_flag_formatter> clone() const override {
        return std::make_unique<OneLine>(format_);
    }

private:
    LogFormat format_;
};

std::unique_ptr<spdlog::formatter> formatter_of(LogFormat format) {
    const bool json = format == LogFormat::kJson;
    auto formatter = std::make_unique<spdlog::pattern_formatter>(
        json ? spdlog::pattern_time_type::utc : spdlog::pattern_time_type::local);
    formatter->add_flag<OneLine>('*', format)
        .set_pattern(json ? R"({"time":"%Y-%m-%dT%H:%M:%S.%eZ","level":"%l","message":%*})"
                          : "%Y-%m-%dT%H:%M:%S.%e %^%l%$ %*");
    return formatter;
}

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

void start_log(const std::string& level, LogFormat format) {
    spdlog::init_thread_pool(kLogLinesMax, 1, [] { io::name_thread("log"); });
    spdlog::set_default_logger(std::make_shared<spdlog::async_logger>(
        "", std::make_shared<Output>(), spdlog::thread_pool(),
        spdlog::async_overflow_policy::overrun_oldest));
    spdlog::set_level(spdlog::level::from_str(level));
    spdlog::set_formatter(formatter_of(format));
}

void print_refusal(LogFormat format, const std::string& why) {
    if (format == LogFormat::kText) {
        std::cerr << why << '\n';
        return;
    }
    spdlog::memory_buf_t line;
    formatter_of(format)->format(spdlog::details::log_msg("", spdlog::level::critical, why), line);
    std::cerr << std::string_view(line.data(), line.size()) << std::flush;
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
