#include "rules/destination/sql/table_writer.h"

#include <netdb.h>
#include <poll.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <future>
#include <numeric>
#include <system_error>
#include <thread>
#include <utility>

namespace causeway::rules {
namespace {

// A change of the table is noticed after this time, or when a row does not go in.
constexpr std::chrono::seconds kDescriptionLasts{1};

using Addresses = tl::expected<std::vector<std::string>, SqlFault>;

Addresses look_up_now(const std::string& host) {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (const int error = ::getaddrinfo(host.c_str(), nullptr, &hints, &found); error != 0) {
        return tl::unexpected(SqlFault{"connect: " + host + ": " + ::gai_strerror(error)});
    }
    std::vector<std::string> addresses;
    for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
        std::array<char, NI_MAXHOST> text{};
        if (::getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), text.size(), nullptr, 0,
                          NI_NUMERICHOST) == 0) {
            addresses.emplace_back(text.data());
        }
    }
    ::freeaddrinfo(found);
    return addresses;
}

// getaddrinfo() cannot be interrupted, so it has a thread that nobody must wait for.
Addresses look_up_host(const std::string& host, const Deadline& deadline) {
    std::packaged_task<Addresses()> task([host] { return look_up_now(host); });
    std::future<Addresses> addresses = task.get_future();
    std::thread thread;
    try {
        thread = std::thread(std::move(task));
    } catch (const std::system_error&) {
        return tl::unexpected(SqlFault{no_thread().reason, no_thread().detail});
    }
    while (addresses.wait_for(std::chrono::milliseconds(Deadline::kSliceMs)) !=
           std::future_status::ready) {
        if (deadline.over()) {
            thread.detach();
            return tl::unexpected(SqlFault{"timeout: no name server has answered for " + host});
        }
    }
    thread.join();
    return addresses.get();
}

DeliveryOutcome outcome_of(const SqlFault& fault) {
    DeliveryOutcome outcome = (fault.of_rows ? refused : to_retry)(fault.reason, fault.remedy);
    outcome.doubtful = fault.doubtful;
    outcome.certain = fault.certain;
    return outcome;
}

TrialStep failed_step(std::string name, const SqlFault& fault) {
    return {std::move(name), false,
            fault.reason.substr(fault.reason.find(": ") + 2) +
                (fault.remedy.empty() ? "" : "; " + fault.remedy)};
}

class TableWriter final : public Destination {
public:
    TableWriter(DestinationOptions options, SqlDialect dialect, MakeDatabase make)
        : options_(std::move(options)),
          use_(table_use(options_.settings)),
          dialect_(dialect),
          make_(make) {}

    std::vector<DeliveryOutcome> write(std::span<const Record> records,
                                       Deadline& deadline) override {
        std::optional<SqlFault> fault = idle(deadline) ? std::nullopt : connect(deadline);
        const bool fresh = Clock::now() >= described_at_ + kDescriptionLasts;
        if (!fault && fresh) {
            fault = describe(deadline);
        }
        if (fault) {
            return {records.size(), to_retry(fault->reason, fault->remedy)};
        }
        std::vector<DeliveryOutcome> outcomes = attempt(records, deadline);
        const auto done = [](const DeliveryOutcome& one) {
            return one.kind == OutcomeKind::kDelivered;
        };
        if (fresh || std::ranges::all_of(outcomes, done)) {
            return outcomes;
        }
        // Nothing is given up because of what the table was a moment ago.
        if (const SqlTable before = table_; !describe(deadline) && table_ != before) {
            std::vector<Record> left;
            for (std::size_t i = 0; i < outcomes.size(); ++i) {
                if (!done(outcomes[i])) {
                    left.push_back(records[i]);
                }
            }
            std::vector<DeliveryOutcome> again = attempt(left, deadline);
            for (auto next = again.begin(); DeliveryOutcome& outcome : outcomes) {
                outcome = done(outcome) ? delivered() : std::move(*next++);
            }
        }
        return outcomes;
    }

    // A server speaks unasked only to say goodbye.
    bool idle(Deadline& /*deadline*/) override {
        pollfd asked{database_ != nullptr ? database_->socket() : -1, POLLIN, 0};
        return asked.fd >= 0 && ::poll(&asked, 1, 0) == 0;
    }

    std::vector<TrialStep> examine(const Record* sample, Deadline& deadline) override {
        if (const auto fault = connect(deadline)) {
            return {failed_step(fault->reason.starts_with("tls: ") ? "TLS" : "login", *fault)};
        }
        std::vector<TrialStep> steps;
        if (!greeting_.cipher.empty()) {
            const bool verified = options_.tls.on && options_.tls.verify;
            steps.push_back({"TLS", true, greeting_.cipher + (verified ? "" : ", not verified")});
        }
        steps.push_back({"login", true,
                         options_.settings.text("user") + " at " + greeting_.server +
                             (greeting_.warning.empty() ? "" : "; warning: " + greeting_.warning)});
        auto unfitting = describe(deadline);
        if (!unfitting) {
            unfitting = SqlRows(table_, dialect_, use_).check_fields(use_.fields);
        }
        if (unfitting) {
            steps.push_back(failed_step("table", *unfitting));
            return steps;
        }
        std::string key;
        const SqlRows none(table_, dialect_, use_);
        for (const SqlColumn* column : none.columns().first(none.key_size())) {
            key += (key.empty() ? ", and a unique index of " : ", ") + column->name;
        }
        steps.push_back({"table", true, std::to_string(table_.columns.size()) + " columns" + key});
        if (sample != nullptr) {
            const auto fault = rehearse(*sample, deadline);
            steps.push_back(fault ? failed_step("row", *fault)
                                  : TrialStep{"row", true, "inserted, and rolled back"});
        }
        return steps;
    }

private:
    using Clock = std::chrono::steady_clock;

    // Rows with a field that was mistyped must not hold up those of the mended rule.
    [[nodiscard]] bool is_outdated(const std::optional<std::string>& field) const {
        return field && std::ranges::count(use_.fields, *field) == 0;
    }

    std::optional<SqlFault> connect(Deadline& deadline) {
        described_at_ = Clock::now() - kDescriptionLasts;
        database_ = make_(options_);
        if (const DestinationTls& tls = options_.tls;
            tls.on && tls.verify && tls.ca_file.empty() && !options_.settings.flag("verify_name")) {
            return SqlFault{"tls: any certificate of a public CA would do without \"verify_name\"",
                            R"(name the server's own CA as "ca_file" in "tls")"};
        }
        auto greeting = look_up_host(options_.settings.text("host"), deadline)
                            .and_then([&](const auto& addresses) {
                                return database_->connect(addresses, deadline);
                            });
        if (!greeting) {
            SqlFault& fault = greeting.error();
            if (fault.reason.starts_with("tls: ")) {
                fault.remedy =
                    R"(check that the server has TLS, "ca_file" in "tls" its CA, and "verify_name")";
            } else if (fault.remedy.empty()) {
                fault.remedy = R"(check "host" and "port", and that the server runs)";
            }
            return fault;
        }
        greeting_ = std::move(*greeting);
        deadline.renew();
        return std::nullopt;
    }

    std::optional<SqlFault> describe(Deadline& deadline) {
        auto table = database_->describe(deadline);
        if (auto fault =
                table ? unfit(*table, dialect_, quoted_table(dialect_, options_.settings), use_)
                      : table.error()) {
            return fault;
        }
        table_ = std::move(*table);
        described_at_ = Clock::now();
        return std::nullopt;
    }

    std::vector<DeliveryOutcome> attempt(std::span<const Record> records, Deadline& deadline) {
        std::vector<DeliveryOutcome> outcomes;
        outcomes.reserve(records.size());
        const auto retry_from = [&](std::size_t first, const SqlFault& fault) {
            outcomes.resize(first);
            outcomes.resize(records.size(), outcome_of(fault));
        };
        SqlRows rows(table_, dialect_, use_);
        std::vector<std::size_t> record_of;  // each row
        while (outcomes.size() < records.size()) {
            if (const auto fault = rows.add(records[outcomes.size()]); !fault) {
                record_of.push_back(outcomes.size());
                outcomes.push_back(delivered());
            } else if (fault->of_rows) {
                outcomes.push_back(outcome_of(*fault));
            } else if (!is_outdated(rows.take_unplaced())) {
                retry_from(outcomes.size(), *fault);
            } else if (options_.keeps_refused) {
                outcomes.push_back(refused(fault->reason, "no rule sends this field any more"));
                outcomes.back().certain = true;
            } else {
                retry_from(outcomes.size(),
                           {fault->reason,
                            "earlier rules made these rows; add the column, or give "
                            "the sink a \"dead_letter\" queue for them"});
            }
        }
        std::vector<std::size_t> all(rows.size());
        std::iota(all.begin(), all.end(), 0);
        // The step halves at a refusal and doubles at a success. So one bad row takes few
        // statements, and a batch of bad rows hardly more than one for each.
        RowIndexes left = all;
        for (std::size_t step = left.size(); !left.empty(); deadline.renew()) {
            step = std::min(step, left.size());
            const auto fault = deadline.over()
                                   ? no_answer_in_time()
                                   : database_->insert(rows, left.first(step), deadline);
            if (!fault) {
                left = left.subspan(std::exchange(step, 2 * step));
            } else if (!fault->of_rows) {
                retry_from(record_of[left.front()], *fault);
                break;
            } else if (step > 1) {
                step /= 2;
            } else {
                outcomes[record_of[left.front()]] = outcome_of(*fault);
                left = left.subspan(1);
            }
        }
        return outcomes;
    }

    // Two rows of one sample would clash in such an index, and those of a device need not.
    [[nodiscard]] bool is_unique_by_time() const {
        const auto is_time = [this](const std::string& name) {
            const SqlColumn* column = table_.find(name);
            return column != nullptr && column->kind == ColumnKind::kTime;
        };
        return std::ranges::any_of(table_.unique_indexes, [&](const auto& index) {
            return std::ranges::count(index, use_.id_column) == 0 &&
                   std::ranges::any_of(index, is_time);
        });
    }

    std::optional<SqlFault> rehearse(const Record& sample, Deadline& deadline) {
        std::string id(sample.id);
        id.back() = 'f';
        Record second = sample;
        second.id = id;
        ++second.made_at_ms;
        SqlRows rows(table_, dialect_, use_);
        std::optional<SqlFault> fault = rows.add(sample);
        if (fault || (fault = rows.add(second)) ||
            (fault = database_->execute("START TRANSACTION", deadline))) {
            return fault;
        }
        fault = database_->insert(rows, std::array<std::size_t, 1>{0}, deadline);
        if (!fault && !is_unique_by_time() &&
            (fault = database_->insert(rows, std::array<std::size_t, 1>{1}, deadline))) {
            fault->reason = "row: the first went in, but not a second: " +
                            fault->reason.substr(fault->reason.find(": ") + 2);
            fault->remedy = R"(for a table of latest values, use "mode": "upsert" with its "key")";
        }
        const auto undone = database_->execute("ROLLBACK", deadline);
        return fault ? fault : undone;
    }

    const DestinationOptions options_;
    const TableUse use_;
    const SqlDialect dialect_;
    const MakeDatabase make_;
    std::unique_ptr<Database> database_;
    Database::Greeting greeting_;
    SqlTable table_;
    Clock::time_point described_at_;
};

}  // namespace

std::unique_ptr<Destination> make_table_writer(const DestinationOptions& options,
                                               SqlDialect dialect, MakeDatabase make) {
    return std::make_unique<TableWriter>(options, dialect, make);
}

}  // namespace causeway::rules
