#include "gateway/program/serve/tls/list_fetcher.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <thread>
#include <utility>

#include <spdlog/spdlog.h>

#include "certs/files.h"
#include "core/base/concat.h"
#include "core/base/one_line.h"
#include "core/curl/client.h"
#include "core/curl/url.h"

namespace causeway::root {
namespace {

constexpr std::ptrdiff_t kListFetchesAtOnceMax = 4;
constexpr auto kListSilenceMax = std::chrono::seconds(30);
constexpr auto kListFetchMax = std::chrono::minutes(10);

std::string fault_of_list_reply(const curl::Reply& reply) {
    if (reply.status != 0 && reply.status != 200) {
        return concat("the server answers with status ", reply.status,
                      reply.location.empty()
                          ? ""
                          : " and leads to " + curl::shown_url(reply.location) +
                                "; redirects are not followed, so name that address");
    }
    return reply.error;
}

Result<std::string> download_lists(const std::string& url, const std::string& server_ca,
                                   const std::atomic<bool>& stops) {
    using std::chrono::steady_clock;
    curl::BlockingClient client({.ca_file = server_ca,
                                 .reply_bytes_max = certs::kListBytesMax + 1,
                                 .reply_bytes_kept = certs::kListBytesMax + 1});
    std::string body;
    std::string fault;
    const steady_clock::time_point began = steady_clock::now();
    steady_clock::time_point heard = began;
    const curl::Reply reply = client.follow({url, "GET", {}}, [&](std::string_view bytes) {
        const steady_clock::time_point now = steady_clock::now();
        heard = bytes.empty() ? heard : now;
        if (body.size() + bytes.size() > certs::kListBytesMax) {
            fault = "the answer has more than 64 MiB";
        } else if (stops || now - heard > kListSilenceMax || now - began > kListFetchMax) {
            fault = "the server does not answer in time";
        } else {
            body += bytes;
        }
        return fault.empty();
    });
    fault = fault.empty() ? fault_of_list_reply(reply) : fault;
    if (!fault.empty()) {
        return fail(fault);
    }
    return body;
}

}  // namespace

// A list that is overdue when it comes is asked for again like one that does not come.
void FetchSchedule::note(bool failed, std::int64_t due_s, std::int64_t now_s) {
    const std::int64_t left_s = due_s - now_s;
    const std::int64_t usual_s =
        left_s > 0 ? std::clamp(left_s / 3, kPauseMinS, kPauseMaxS) : kPauseMaxS;
    const std::int64_t most_s = left_s > 0 ? kBackOffMaxS : kBackOffWithoutListMaxS;
    back_off_s_ = failed || left_s <= 0 ? std::clamp(2 * back_off_s_, kPauseMinS, most_s) : 0;
    next_s_ = now_s + (back_off_s_ == 0 ? usual_s : std::min(usual_s, back_off_s_));
    last_s_ = now_s;
    due_s_ = due_s;
    if (!failed) {
        failing_since_s_ = 0;
    } else if (failing_since_s_ == 0 || failing_since_s_ > now_s) {
        failing_since_s_ = now_s;
    }
}

bool FetchSchedule::has_failed_for_long(std::int64_t now_s) const {
    return failing_since_s_ != 0 &&
           now_s - failing_since_s_ >= std::min((due_s_ - failing_since_s_) / 4, kPauseMaxS);
}

std::vector<std::string> ListFetcher::add(std::size_t listener, const ListenerConfig& config,
                                          const std::string& folder) {
    std::vector<std::string> copies;
    for (const std::string& url : config.handshake.crl_urls) {
        const auto lists = certs::FetchedLists::in(folder, url, config.client_ca);
        auto known = std::ranges::find_if(
            addresses_, [&lists](const Address& one) { return one.lists.copy == lists.copy; });
        if (known == addresses_.end()) {
            known = addresses_.insert(known, Address{url, config.handshake.crl_url_ca, lists});
            std::error_code unknown;
            known->has_copy = std::filesystem::exists(lists.copy, unknown);
        }
        known->listeners.push_back(listener);
        copies.push_back(lists.copy);
    }
    return copies;
}

void ListFetcher::start(std::int64_t now_s) {
    constexpr int kSteps = 500;
    const auto is_awaited = [](const Address& one) { return !one.has_copy && one.fault.empty(); };
    poll(now_s, false);
    for (int step = 0; step < kSteps && std::ranges::any_of(addresses_, is_awaited); ++step) {
        std::this_thread::sleep_for(std::chrono::milliseconds(10));
        poll(now_s, false);
    }
}

void ListFetcher::begin(Address& address, std::int64_t now_s) {
    address.is_wanted = false;
    address.fetch =
        std::async(std::launch::async,
                   [url = address.url, server_ca = address.server_ca, lists = address.lists,
                    known_due_s = address.schedule.due_s(), &stops = stops_, now_s] {
                       const auto due_s =
                           download_lists(url, server_ca, stops).and_then([&](std::string body) {
                               return lists.store(std::move(body), now_s);
                           });
                       if (due_s) {
                           return Outcome{"", *due_s};
                       }
                       return Outcome{one_line(due_s.error().message),
                                      known_due_s != 0 ? known_due_s : lists.due_s()};
                   });
}

void ListFetcher::take(Address& address, std::int64_t now_s) {
    Outcome outcome = address.fetch.get();
    const std::string url = curl::shown_url(address.url);
    // The texts of libcurl say how long a try took, so they differ each time.
    const auto without_digits = [](std::string text) {
        std::erase_if(text, [](char one) { return one >= '0' && one <= '9'; });
        return text;
    };
    if (!outcome.fault.empty() && without_digits(outcome.fault) != without_digits(address.fault)) {
        spdlog::warn("cannot fetch the revocation list at {}: {}; {}", url, outcome.fault,
                     outcome.due_s == 0 ? "there is no copy yet" : "the last good copy is used");
    } else if (outcome.fault.empty() && (!address.fault.empty() || !address.has_copy)) {
        spdlog::info("fetched the revocation list at {}", url);
    }
    address.schedule.note(!outcome.fault.empty(), outcome.due_s, now_s);
    address.has_copy = outcome.due_s != 0;
    address.fault = std::move(outcome.fault);
}

void ListFetcher::poll(std::int64_t now_s, bool always) {
    const auto is_fetching = [](const Address& one) { return one.fetch.valid(); };
    for (Address& address : addresses_) {
        if (is_fetching(address) &&
            address.fetch.wait_for(std::chrono::seconds(0)) == std::future_status::ready) {
            take(address, now_s);
        }
        address.is_failing = address.schedule.has_failed_for_long(now_s);
        address.is_wanted = address.is_wanted || always;
    }
    // The addresses take turns, so that those which hang starve no other.
    const std::size_t first = next_;
    for (std::size_t i = 0; i < addresses_.size(); ++i) {
        const std::size_t at = (first + i) % addresses_.size();
        Address& address = addresses_[at];
        if (!is_fetching(address) && (address.is_wanted || address.schedule.is_due(now_s)) &&
            std::ranges::count_if(addresses_, is_fetching) < kListFetchesAtOnceMax) {
            begin(address, now_s);
            next_ = at + 1;
        }
    }
}

void ListFetcher::append_standing(std::size_t listener, std::vector<Standing>& out) const {
    Standing standing{concat("listener ", listener, " crl_url"), ""};
    bool has_addresses = false;
    for (const Address& address : addresses_) {
        if (std::ranges::count(address.listeners, listener) == 0) {
            continue;
        }
        has_addresses = true;
        if (!address.has_copy || (address.is_failing && standing.fault.empty())) {
            standing.fault = curl::shown_url(address.url) + ": " + address.fault;
            standing.effect =
                address.has_copy
                    ? "a revocation list cannot be fetched, its last copy is used; the log says why"
                    : "a revocation list was never fetched, so it is not in force; see the log";
        }
    }
    if (has_addresses) {
        out.push_back(std::move(standing));
    }
}

}  // namespace causeway::root
