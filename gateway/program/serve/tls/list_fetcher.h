// Fetches the revocation lists that a listener's `crl_url` names into the data directory, where the
// listener reads them like its `crl`. Main thread; each fetch has a thread of its own.
#pragma once

#include <atomic>
#include <cstdint>
#include <future>
#include <string>
#include <vector>

#include "certs/fetched_lists.h"
#include "gateway/program/config/config.h"
#include "gateway/program/serve/files/standing.h"

namespace causeway::root {

// When one address is asked, and when its failures matter. Times are in seconds since 1970. Pure.
class FetchSchedule {
public:
    static constexpr std::int64_t kPauseMinS = 2;
    static constexpr std::int64_t kPauseMaxS = 3'600;
    static constexpr std::int64_t kBackOffMaxS = 300;
    static constexpr std::int64_t kBackOffWithoutListMaxS = 30;

    // `due_s`: when the copy is overdue; 0: there is none.
    void note(bool failed, std::int64_t due_s, std::int64_t now_s);
    // True at first, and after the clock was put back.
    [[nodiscard]] bool is_due(std::int64_t now_s) const {
        return now_s >= next_s_ || now_s < last_s_;
    }
    // Whether it has failed for an hour, or for a quarter of the time that the copy had left.
    [[nodiscard]] bool has_failed_for_long(std::int64_t now_s) const;
    [[nodiscard]] std::int64_t due_s() const { return due_s_; }

private:
    std::int64_t last_s_ = 0;
    std::int64_t next_s_ = 0;
    std::int64_t due_s_ = 0;
    std::int64_t failing_since_s_ = 0;  // 0: the last fetch was good
    std::int64_t back_off_s_ = 0;
};

class ListFetcher {
public:
    ListFetcher() = default;
    // Aborts the fetches under way, and waits for their threads.
    ~ListFetcher() { stops_ = true; }
    ListFetcher(const ListFetcher&) = delete;
    ListFetcher& operator=(const ListFetcher&) = delete;

    // Returns the paths of the copies in `folder` for the listener at this place. Listeners with
    // the same address and CA file share one. Nothing is fetched yet.
    std::vector<std::string> add(std::size_t listener, const ListenerConfig& config,
                                 const std::string& folder);
    // Effect: begins to fetch, and waits up to 5 s for the addresses of which there is no copy.
    void start(std::int64_t now_s);
    // Effect: takes the outcome of fetches, and begins those that are due, or with `always` all.
    void poll(std::int64_t now_s, bool always);
    // Effect: appends the standing of the listener's addresses, if it has any.
    void append_standing(std::size_t listener, std::vector<Standing>& out) const;

private:
    struct Outcome {
        std::string fault;       // empty: the copy is up to date
        std::int64_t due_s = 0;  // of the copy; 0: there is none
    };
    struct Address {
        std::string url;
        std::string server_ca;
        certs::FetchedLists lists;
        std::vector<std::size_t> listeners{};
        FetchSchedule schedule{};
        bool has_copy = false;
        bool is_wanted = false;   // whatever the schedule says
        bool is_failing = false;  // for long
        std::string fault{};      // of the last fetch
        std::future<Outcome> fetch{};
    };

    void begin(Address& address, std::int64_t now_s);
    static void take(Address& address, std::int64_t now_s);

    std::atomic<bool> stops_ = false;  // It outlives the threads, which addresses_ waits for.
    std::vector<Address> addresses_;
    std::size_t next_ = 0;  // the address whose turn it is
};

}  // namespace causeway::root
