// Judges what devices and apps saw of shadows, commands and jobs. A violation begins with its rule:
//
//   shadow twice      A request has one answer, however often it is heard or CoAP repeats it.
//   shadow refused    A request that was refused is not performed.
//   shadow lost       One that was acknowledged is answered.
//   shadow version    The changes have the versions 1, 2, 3 and so on, also across a deletion.
//   shadow condition  A request that names a version is accepted exactly if the shadow has it.
//   shadow state      An answer shows what the changes up to its version have made.
//   shadow order      A request takes effect behind every one that had ended before it began.
//   command outcome   A command has one outcome, which somebody has caused, and keeps it.
//   command retained  Its request is retained exactly while it has none.
//   command stopped   A connection that began after its job had stopped does not get its request.
//   command lost      One that was acknowledged exists, and its device hears of it or of its end.
//   job counts        They add up, keep within the stage, and are those of the commands.
//   job passed        A device that a job has passed has its command.
//   forged            Nobody gets what a device has published in the hub's name.
//
// Every change of a shadow must have been heard by somebody. Its versions are then the order in
// which it is linearizable, and nothing has to be searched. Deadlines and rates are not judged.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace causeway::sim {

// Times are microseconds. States have the names that the hub's JSON gives them.
struct ShadowHistory {
    static constexpr std::uint64_t kNever = ~std::uint64_t{0};
    using Values = std::map<std::string, std::uint64_t>;  // by keys such as "desired/a"

    struct Answer {
        int status = 200;  // or 404, or 409
        std::uint64_t version = 0;
        Values values{};  // not of a change that was accepted

        friend bool operator==(const Answer&, const Answer&) = default;
    };
    struct Request {
        enum class Kind : std::uint8_t { kGet, kUpdate, kDelete };
        Kind kind{};
        std::string shadow{};
        std::uint64_t call = 0;
        std::uint64_t done = kNever;  // when somebody first knew that it was performed
        std::string writes{};         // the key that gets the request's index as its value
        std::string removes{};        // empty: none
        std::optional<std::uint64_t> expected{};
        bool is_refused = false;
        bool is_owed = false;           // an answer
        std::vector<Answer> answers{};  // all different
    };

    struct Sighting {
        std::string state;
        std::string result{};
        std::uint64_t call = 0;  // 0: the hub has told it unasked
        std::uint64_t done = 0;
    };
    struct Command {
        bool is_acknowledged = false;
        bool is_watched = false;  // its device has a persistent subscription
        bool was_delivered = false;
        bool end_was_delivered = false;
        bool cancel_was_asked = false;
        bool reply_was_taken = false;                           // a final one
        std::set<std::pair<std::string, std::string>> replies;  // their states and results
        std::vector<Sighting> sightings;
        std::uint64_t sent_to = 0;  // when the last connection began that got its request
        bool is_of_job = false;
        std::uint64_t stopped_at = kNever;  // since when its job is known to be stopped
        bool came_after_stop = false;
        // At the end.
        std::string state;  // empty: it does not exist
        bool is_retained = false;
    };
    using CommandName = std::pair<std::string, std::string>;  // its device and its id

    struct Report {
        Values counts;  // by state
        std::uint64_t stage_percent = 100;
    };
    struct Job {
        std::string id;
        std::set<std::string> devices;
        std::string stranger;  // one of them that is in no registry, and gets no command
        bool cancel_was_asked = false;
        std::vector<Report> reports;  // from its start on, and the last is from the end
        std::map<std::string, std::string> states;  // of its devices, at the end
    };

    std::vector<Request> requests;
    std::map<CommandName, Command> commands;
    std::vector<Job> jobs;
    std::set<std::string> forged;  // the topics on which a forgery came
};

[[nodiscard]] std::vector<std::string> check_shadows(const ShadowHistory& history);

}  // namespace causeway::sim
