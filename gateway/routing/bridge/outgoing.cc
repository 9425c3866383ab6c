#include "gateway/routing/bridge/outgoing.h"

#include <utility>

#include <absl/functional/function_ref.h>

#include "core/io/clock.h"
#include "core/io/timer.h"
#include "gateway/routing/bridge/connection.h"
#include "gateway/routing/bridge/discard_watch.h"
#include "gateway/routing/bridge/flight.h"
#include "gateway/routing/bridge/subscriptions.h"

namespace causeway::bridge {
namespace {

using rules::Deadline;
using rules::DeliveryOutcome;

std::string outgoing_client_id(const rules::DestinationOptions& options) {
    return options.settings.text("client_id") +
           (options.node_number > 1 ? "-node" + std::to_string(options.node_number) : "") +
           (options.connection > 0 ? "-c" + std::to_string(options.connection + 1) : "");
}

rules::TrialStep failed_step(std::string name, const DeliveryOutcome& outcome) {
    const std::string said = outcome.reason.substr(outcome.reason.find(": ") + 2);
    return {std::move(name), false, said + "; " + outcome.detail};
}

class Outgoing final : public rules::Destination, private Connection::Listener {
public:
    explicit Outgoing(const rules::DestinationOptions& options)
        : options_(options),
          terms_{version_of(options.settings), rules::bridge_name(options.settings),
                 rules::ways_in(options.settings)},
          login_{outgoing_client_id(options)},
          slice_(loop_, [this] { loop_.again(); }) {
        slice_.start(Deadline::kSliceMs, Deadline::kSliceMs);
    }
    ~Outgoing() override { disconnect(); }
    Outgoing(const Outgoing&) = delete;
    Outgoing& operator=(const Outgoing&) = delete;

    std::vector<DeliveryOutcome> write(std::span<const rules::Record> records,
                                       Deadline& deadline) override {
        Flight& flight = flight_.emplace(records, terms_);
        while (!flight.over() && connect(deadline, flight.needs_quiet()) &&
               !fly(flight, deadline) && connection_->may_blame_message()) {
            flight.closed(trouble().reason);
            connection_.reset();
        }
        std::vector<DeliveryOutcome> outcomes = flight.outcomes(trouble());
        flight_.reset();
        return outcomes;
    }

    bool idle(Deadline& /*deadline*/) override {
        turn_now();
        if (connection_) {
            connection_->tick();
            turn_now();
        }
        return connection_ && connection_->works();
    }

    // It has a client id of its own, so that the running bridge keeps its connections and session.
    // With one_connection there is no other id, so it leaves the session as it finds it.
    std::vector<rules::TrialStep> examine(const rules::Record* sample,
                                          Deadline& deadline) override {
        login_.persistent = options_.settings.flag("one_connection");
        login_.client_id = options_.settings.text("client_id") + (login_.persistent ? "" : "-test");
        std::vector<rules::TrialStep> steps;
        const bool connected = connect(deadline, false);
        if (options_.tls.on) {
            if (connection_->tls().empty() || (!connected && trouble().reason.starts_with("tls"))) {
                return {failed_step("TLS", trouble())};
            }
            steps.push_back({"TLS", true, connection_->tls()});
        }
        steps.push_back(connected ? rules::TrialStep{"login", true, "as " + login_.client_id}
                                  : failed_step("login", trouble()));
        if (steps.back().passed && !terms_.ways_in.empty() && !login_.persistent) {
            steps.push_back(try_subscriptions(deadline));
        }
        if (steps.back().passed && sample != nullptr) {
            steps.push_back(try_message(*sample, deadline));
        }
        return steps;
    }

private:
    void on_packet(const mqtt::Packet& packet) override {
        if (flight_) {
            flight_->take(packet, *connection_);
        } else if (subscriptions_) {
            subscriptions_->take(packet, *connection_);
        }
    }

    void turn_now() {
        loop_.again();
        loop_.turn();
    }

    void disconnect() {
        connection_.reset();
        turn_now();
    }

    // False: the connection or the time is over first.
    bool turn_until(Deadline& deadline, absl::FunctionRef<bool()> done) {
        while (!done()) {
            if (connection_->end() || deadline.over()) {
                return false;
            }
            loop_.turn();
            if (deadline.watch(loop_)) {
                connection_->line_moves();
            }
            connection_->tick();
        }
        return true;
    }

    bool connect(Deadline& deadline, bool quietly) {
        if (connection_) {
            turn_now();
        }
        if (connection_ && connection_->works()) {
            return true;
        }
        connection_.reset();
        Listener& listener = *this;
        connection_ = std::make_unique<Connection>(loop_, options_, login_, listener);
        if (!turn_until(deadline, [this] { return connection_->works(); })) {
            return false;
        }
        const MonoMs until = loop_.now_ms() + (quietly ? kQuietMs : 0);
        const bool lasted = turn_until(deadline, [&] { return loop_.now_ms() >= until; });
        deadline.renew();
        return lasted && connection_->works();
    }

    bool fly(Flight& flight, Deadline& deadline) {
        std::uint64_t progress = flight.progress();
        bool discarded = false;
        watch_.begin(loop_.now_ms());
        const bool over = turn_until(deadline, [&] {
            flight.take_pongs(connection_->pongs());
            if (std::exchange(progress, flight.progress()) != flight.progress()) {
                deadline.renew();
                watch_.answered(loop_.now_ms());
            }
            if (connection_->works()) {
                flight.send(*connection_, connection_->offer(), clock_.wall_ms());
                discarded = terms_.version != mqtt::Version::k5 && !flight.over() &&
                            watch_.discards(*connection_, connection_->pongs(), loop_.now_ms());
            }
            return discarded || flight.over();
        });
        if (discarded) {
            flight.discarded();
            disconnect();  // A late answer would be taken for one to the next batch.
        }
        return over;
    }

    [[nodiscard]] DeliveryOutcome trouble() const {
        if (connection_ && connection_->end()) {
            return connection_->end().value_or(DeliveryOutcome{});
        }
        return rules::to_retry("timeout: the broker has not answered in time",
                               "check the broker and the way to it; one that lacks QoS 2, such as "
                               "AWS IoT, needs \"qos_max\": 1");
    }

    rules::TrialStep try_subscriptions(Deadline& deadline) {
        Subscriptions& asked = subscriptions_.emplace(terms_.ways_in);
        asked.ask(*connection_, connection_->offer(), {});
        if (!turn_until(deadline, [&] { return asked.answered(); })) {
            return failed_step("subscribe", trouble());
        }
        disconnect();  // Messages have begun to come.
        const auto refusal = asked.refusal();
        return refusal ? failed_step("subscribe", *refusal)
                       : rules::TrialStep{"subscribe", true, "every filter of 'in' is granted"};
    }

    // At QoS 1 the broker answers, and without RETAIN nothing stays there.
    rules::TrialStep try_message(rules::Record sample, Deadline& deadline) {
        sample.properties.push_back({rules::kBridgedQos, "1"});
        sample.properties.push_back({rules::kBridgedRetain, "false"});
        const DeliveryOutcome outcome = write({&sample, 1}, deadline).front();
        if (outcome.kind != rules::OutcomeKind::kDelivered) {
            return failed_step("message", outcome);
        }
        return {"message", true,
                "published to " + std::string(sample.property(rules::kBridgedTopic))};
    }

    rules::DestinationOptions options_;
    Terms terms_;
    Login login_;
    io::SystemClock clock_;
    io::Loop loop_;
    io::Timer slice_;  // It ends each turn soon, so that the deadline is looked at.
    std::unique_ptr<Connection> connection_;
    std::optional<Flight> flight_;
    DiscardWatch watch_;
    std::optional<Subscriptions> subscriptions_;
};

}  // namespace

std::unique_ptr<rules::Destination> make_outgoing(const rules::DestinationOptions& options) {
    return std::make_unique<Outgoing>(options);
}

}  // namespace causeway::bridge
