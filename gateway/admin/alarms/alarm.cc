#include "gateway/admin/alarms/alarm.h"

#include <algorithm>
#include <array>
#include <utility>

#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include "core/base/one_line.h"
#include "core/base/shell_word.h"

namespace causeway::alarms {
namespace {

struct Meaning {
    std::string_view name;
    std::string_view effect;
    std::string_view remedy;  // NAME stands for the subject
};

// In the order of Kind.
constexpr std::array<Meaning, kKinds> kMeanings{{
    {"disk",
     "Without room, a node hands its sets to others. Those that stay refuse publishes and sends "
     "to queues.",
     "Enlarge the file system of the data directory, or have backlogs consumed. Never delete "
     "files in the data directory."},
    {"backlog_room",
     "When the room is used up, the largest backlog refuses the publishes that would add to it, "
     "or drops if it is the inbox of an absent client.",
     "Have that backlog consumed or deleted; `causeway usage` shows who holds what. Or enlarge the "
     "file system of the data directory, which needs no restart."},
    {"fsync_slow",
     "A node whose disk alone is slow hands its sets to others. Where most replicas are slow, "
     "acknowledgements wait for the disks, so publishers slow down or time out.",
     "Find out what else uses the disk, or whether it is throttled or failing (`iostat -x 1`)."},
    {"certificate", "Once it has ended, clients or other nodes refuse to connect.",
     "Renew it, with `causeway cert renew` if the CA is the hub's. No restart is needed."},
    {"file_refused", "What these files or this provider would say now is not in force.",
     "Fix the file, or the way to the identity provider, that the node's log names. `causeway "
     "serve --check` tries a file."},
    {"refusals", "Devices may be locked out, or somebody is trying credentials.",
     "`causeway client refused` shows who was refused and why. Fix the cause, or ban the "
     "source."},
    {"rule_suspended",
     "This rule's messages are parked, or go to its error actions, so its outputs are missing.",
     "See its failures in `causeway rules status`, make it cheaper, and apply the rules again."},
    {"node_away", "Its clients must use other nodes, and its replicas fall behind.",
     "Start the node or fix the network; `causeway cluster status` says where it is looked for. "
     "If it is gone for good, remove it from the cluster."},
    {"link_broken",
     "While a third node relays, all clients are served. Without one, messages between these two "
     "nodes wait, and each refuses the clients of the sets that the other leads.",
     "Fix the route or the firewall from this node to the cluster port of NAME, and stop no other "
     "node until then."},
    {"clocks",
     "Nodes disagree on when tokens and certificates end. Unless most clocks agree to within "
     "10 s, expiry and delays may come late.",
     "Have NTP set the clock of every node (`timedatectl`)."},
    {"clock_jumped",
     "Rules and records had wrong dates while the clock was wrong. If it is ahead now, whatever "
     "has an expiry may end ten minutes after the start.",
     "Check the date (`timedatectl`), and correct it at once if it is wrong. If it is right, the "
     "alarm ends by itself, or when the upgrade is finished."},
    {"set_leaderless",
     "Such a set lets none of its clients in, and only publishes with a standby are answered. "
     "Without the control group, rules, products and tokens cannot be changed.",
     "Bring a majority of the voters back. `causeway cluster status` shows which are missing."},
    {"set_stuck", "Such a set answers no publish and lets none of its clients in.",
     "`causeway cluster status` shows which replicas are behind. Look at the disks of their nodes "
     "and of the leader."},
    {"set_weak", "Messages have fewer copies, and the loss of another node may stop these sets.",
     "Bring the missing nodes back, and stop no other until then. `causeway cluster status` "
     "shows the voters."},
    {"lag", "This node cannot take over, and if another fails, publishes wait for it.",
     "After a restart, let it catch up. Otherwise look at its disk, processor and network."},
    {"queue_old", "Messages are handled late, and expire if the queue has a retention time.",
     "Start or add consumers. `causeway queue describe NAME` shows the backlog."},
    {"queue_full", "A full queue refuses sends, and the publishes that rules route to it.",
     "Start or add consumers, or raise the queue's limits or enlarge the disk. `causeway queue "
     "describe NAME` shows the limits, and `causeway usage` what all queues share."},
    {"dead_letters", "These messages were given up, and nobody has handled them.",
     "`causeway queue peek NAME` shows why. Fix that, and send them back with "
     "`causeway queue redrive NAME --all`."},
    {"sink_failing",
     "Deliveries wait or are given up. A full outbox refuses the publishes that rules route to it.",
     "Fix the endpoint or the sink's settings. `causeway sink show NAME` shows its backlog."},
    {"group_lag",
     "Records are handled late. A written retention may remove them unread, and under the default "
     "one they fill the disk.",
     "Start or add consumers, or delete the group if nobody needs it. `causeway group list` shows "
     "the members and the lag."},
    {"streams_full",
     "A full set refuses producers, and the publishes that rules and captures store in it.",
     "Let the groups catch up or delete them, shorten a retention or set `--retention-kind "
     "default`, or raise limits.streams_bytes_max. `causeway stream list` shows the sizes."},
    {"needs_sets",
     "At the limit of its lane a set answers slowly, and at that of its disk it refuses publishes.",
     "Run `causeway cluster grow --sets NAME`. Clients stay connected, and with --plan it only "
     "says what it would copy."},
    {"set_limit",
     "At the limit of its lane a set answers slowly, and at that of its disk it refuses publishes.",
     "Splitting alone does not help. `causeway cluster grow --status` says what does, such as more "
     "nodes, cores or disk space."},
    {"growth_stuck",
     "The hub serves with the sets that it has. A split under way holds disk space, and may hold "
     "up backups.",
     "Fix what `causeway cluster grow --status` names, and ask again if the hub has given up. "
     "`causeway cluster grow --cancel` ends it."},
    {"campus_lag", "A promotion of the second campus would lack all that is younger than the lag.",
     "Fix what `causeway campus status` names. If the second campus is gone for good, run "
     "`causeway campus leave`."},
    {"campus_sealed", "This campus serves nobody, and is no copy of the other one.",
     "`causeway campus status` says why it is sealed, and what to run."},
    {"late_messages",
     "Nothing is lost, but subscribers and ordered queues may have got newer messages first.",
     "Each has the user property or attribute causeway-late. The alarm ends ten minutes after "
     "the last one."},
    {"messages_lost", "The hub had acknowledged these messages, and will never deliver them.",
     "`causeway alarm losses` lists each loss with its remedy. This alarm stays until you run "
     "`causeway alarm clear`."},
    {"inbox_full",
     "A full inbox slows its publishers while its client reads. Otherwise it drops its oldest "
     "messages, or has its publishers refused.",
     "Bring the client back, let it acknowledge faster, or end its session. `causeway client list "
     "--backlog` shows what waits."},
    {"ways_full", "When its ways are full, a set refuses the publishes that other sets need.",
     "Bring the receiving sets back, or enlarge the disk. `causeway cluster status` shows which "
     "sets have no leader."},
    {"way_old", "The subscribers, queues and streams of this set get their messages late.",
     "`causeway cluster status` shows whether set NAME has a leader. If it has one, look at that "
     "node's links, disk and processor."},
    {"outbox_full", "A full outbox refuses the publishes that rules route to its sink.",
     "`causeway sink show NAME` says why deliveries wait. Fix or resume the sink, or enlarge the "
     "disk, or raise limits.outbox_bytes_max if you have set it."},
    {"rule_failing",
     "These messages are acknowledged, and the rule's outputs for them are missing.",
     "`causeway rules status` shows the failures. Fix the rule, or what the devices send."},
    {"parked",
     "A sink or a consumer has given these messages up, or a rule has failed on them. They are "
     "kept.",
     "`causeway queue peek NAME` shows why. Fix that, and run `causeway queue redrive NAME "
     "--all`. `causeway queue purge NAME` deletes them."},
    {"parking_full",
     "When this share is full, the largest parking queue loses its oldest messages.",
     "Redrive or purge the queues that the alarm `parked` names, or raise "
     "limits.parked_bytes_max."},
    {"messages_expired",
     "Nobody had read these messages when the age that was set for them ran out. They are gone.",
     "Bring the readers back, or lengthen the retention or the expiry that the clients "
     "ask for. Delete a consumer group that nobody needs. "
     "The alarm ends by itself after alarms.expired_for_s."},
    {"sessions_abandoned",
     "These sessions keep collecting messages. When sessions or the disk run short, the longest "
     "absent are ended.",
     "Bring the clients back, or end their sessions with `causeway client end`. `causeway client "
     "list --backlog` shows what waits."},
    {"job_stopped", "No further device gets the job's command.",
     "`causeway job devices NAME --state failed` and `--state silent` show the devices. Then run "
     "`causeway job cancel NAME` or `causeway job resume NAME`."},
    {"zone_risk", "The loss of one zone can stop the cluster, or a part of it.",
     "`causeway cluster status` shows the zones. Start the nodes that are away, give every core "
     "node its node.zone, and have core nodes in three zones."},
    {"busy_prefix",
     "One set does all the work for these topics, and no split divides it. At the limit of its "
     "lane it answers slowly.",
     "Run `causeway cluster spread NAME`, which first says what changes about order."},
    {"budget_full", "When a budget is full, the new writes of its largest users are refused.",
     "`causeway usage` shows who holds what. Fix that client and remove what it has left, hold "
     "it with `causeway quota set`, or give the hub more room."},
    {"quota_full", "At its quota, the new writes of this owner or device are refused.",
     "`causeway usage` shows who holds what. Remove what is not needed, or raise the quota with "
     "`causeway quota set`. The ids that queues remember go by themselves, within a day."},
    {"device_certificates", "A device whose certificate has ended cannot connect with it.",
     "`causeway device list NAME --expires-within 30d` shows the devices. Have them renew, or "
     "disable those that are out of service."},
}};

const Meaning& meaning_of(Kind kind) { return kMeanings.at(static_cast<std::size_t>(kind)); }

// Strangers choose prefixes. One that no subject can hold exactly has none.
std::string remedy_of_prefix(const Finding& finding) {
    const std::string remedy =
        finding.subject.empty()
            ? "Spread it with the command that `causeway cluster grow --status` shows."
            : absl::StrReplaceAll(std::string(meaning_of(finding.kind).remedy),
                                  {{"NAME", last_shell_argument(finding.subject)}});
    return finding.cause.starts_with(kOnlyOneSet)
               ? remedy + " Then run `causeway cluster grow --sets 2`, or ask for more."
               : remedy;
}

// Returns the remedy for the end of a list, a CA or the issuer; empty: it is about none of these.
std::string_view remedy_of_trust(const Finding& finding) {
    if (finding.kind != Kind::kCertificate) {
        return {};
    }
    if (finding.subject.ends_with(" crl")) {
        return "Have the CA make a new list, with `causeway cert crl` if it is the hub's, and see "
               "to the timer or the server that should bring it. No restart is needed.";
    }
    if (finding.subject.ends_with(" client_ca")) {
        return "Add its successor to `client_ca`, give the devices certificates of that, and then "
               "remove the old CA from the file. No restart is needed.";
    }
    return finding.subject == "issuer"
               ? "Make a new issuer with `causeway cert init-issuer`, copy it to all nodes, and "
                 "move the devices to it with `causeway issuer use`."
               : "";
}

}  // namespace

std::string Finding::id() const {
    std::string id(name_of(kind));
    for (const std::string* part : {&node, &subject}) {
        if (!part->empty()) {
            id += '/';
            id += absl::StrReplaceAll(one_line(*part),
                                      {{"%", "%25"}, {"/", "%2F"}, {"+", "%2B"}, {"#", "%23"}});
        }
    }
    return id;
}

std::string_view name_of(Kind kind) { return meaning_of(kind).name; }

std::string_view name_of(Severity severity) {
    return severity == Severity::kCritical ? "critical" : "warning";
}

std::optional<Kind> kind_named(std::string_view name) {
    for (std::size_t i = 0; i < kKinds; ++i) {
        if (kMeanings[i].name == name) {
            return static_cast<Kind>(i);
        }
    }
    return std::nullopt;
}

std::string_view effect_of(Kind kind) { return meaning_of(kind).effect; }

std::string remedy_of(const Finding& finding) {
    if (finding.subject == kMore) {
        return "Deal with the listed alarms of this kind. The others then take their places.";
    }
    if (finding.kind == Kind::kBusyPrefix) {
        return remedy_of_prefix(finding);
    }
    if (const std::string_view remedy = remedy_of_trust(finding); !remedy.empty()) {
        return std::string(remedy);
    }
    return absl::StrReplaceAll(std::string(meaning_of(finding.kind).remedy),
                               {{"NAME", finding.subject}});
}

// Word by word, because the book holds causes as sentences, also those of older versions.
std::string past_cause_of(const Finding& finding) {
    if (finding.kind == Kind::kMessagesLost || finding.kind == Kind::kMessagesExpired) {
        return finding.cause;
    }
    using Tenses = std::pair<std::string_view, std::string_view>;
    constexpr Tenses kVerbs[] = {{"is", "was"},          {"are", "were"},    {"has", "had"},
                                 {"can", "could"},       {"does", "did"},    {"takes", "took"},
                                 {"turns", "turned"},    {"holds", "held"},  {"hears", "heard"},
                                 {"reaches", "reached"}, {"wait", "waited"}, {"fail:", "failed:"},
                                 {"ends", "was to end"}, {"have", "had"}};
    std::vector<std::string> words = absl::StrSplit(finding.cause, ' ');
    for (std::string& word : words) {
        const auto* verb = std::ranges::find(kVerbs, std::string_view{word}, &Tenses::first);
        if (verb != std::end(kVerbs) && word != finding.subject && word != finding.node) {
            word = verb->second;
        }
    }
    return absl::StrJoin(words, " ");
}

}  // namespace causeway::alarms
