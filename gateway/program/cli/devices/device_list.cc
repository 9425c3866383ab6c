#include "gateway/program/cli/devices/device_list.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <chrono>
#include <iostream>
#include <map>
#include <optional>
#include <set>
#include <thread>
#include <utility>

#include "gateway/program/cli/devices/device_erase.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/queue_call.h"
#include "gateway/program/cli/shared/table.h"

namespace causeway::root {
namespace {

using Json = nlohmann::json;

std::string last_seen_query(const DeviceListArguments& arguments) {
    std::string query = arguments.seen.ever    ? "&seen=true"
                        : arguments.seen.never ? "&seen=false"
                                               : "";
    query += arguments.seen.since_ms.empty() ? "" : "&seen_since=" + arguments.seen.since_ms;
    query +=
        arguments.seen.not_since_ms.empty() ? "" : "&not_seen_since=" + arguments.seen.not_since_ms;
    return query;
}

std::string certificate_query(const DeviceListArguments& arguments) {
    const std::string& span = arguments.expires_within;
    return (span.empty() ? "" : "&expires_within=" + escape_url(span)) +
           (arguments.issuer.empty() ? "" : "&issuer=" + escape_url(arguments.issuer));
}

// Scripts count on the columns in a pipe, so there the column comes only on request.
bool shows_last_seen(const DeviceListArguments& arguments) {
    return arguments.last_seen || !last_seen_query(arguments).empty() ||
           (!arguments.json && terminal_columns() != 0);
}

// The parameters of a search, each after an ampersand.
std::string device_search_query(const DeviceListArguments& arguments) {
    std::string query;
    const auto add = [&query](const char* name, const std::vector<std::string>& values) {
        for (const std::string& value : values) {
            query.append("&").append(name).append("=").append(escape_url(value));
        }
    };
    add("tag", arguments.tags);
    add("reported", arguments.reported);
    add("desired", arguments.desired);
    query += arguments.shadow_name.empty() ? "" : "&shadow=" + escape_url(arguments.shadow_name);
    query += arguments.gateway.empty() ? "" : "&gateway=" + escape_url(arguments.gateway);
    query += arguments.online ? "&online=true" : arguments.offline ? "&online=false" : "";
    query += arguments.enabled ? "&enabled=true" : arguments.disabled ? "&enabled=false" : "";
    query += arguments.count ? "&count=true" : "";
    return query + last_seen_query(arguments) + certificate_query(arguments);
}

// The answers to one listing, in order.
class DevicePages {
public:
    explicit DevicePages(const DeviceListArguments& arguments)
        : url_(arguments.api + "/v1/devices?product=" + escape_url(arguments.product) +
               (shows_last_seen(arguments) ? "&presence=true" : "")),
          search_(device_search_query(arguments)),
          after_(arguments.after) {}
    // The answers to a change of the devices that the listing would have.
    DevicePages(const DeviceListArguments& arguments, const std::string& verb, std::string body)
        : url_(arguments.api + "/v1/devices/" + verb +
               (arguments.product.empty() ? "?all=true"
                                          : "?product=" + escape_url(arguments.product))),
          search_(device_search_query(arguments)),
          body_(std::move(body)),
          changes_(true) {}

    // Returns nullopt if the request failed, and stderr then says why.
    std::optional<Json> next(std::size_t max) {
        Json page = json_or_null(
            ask(url_ + "&max=" + std::to_string(max) + "&after=" + escape_url(after_) + search_));
        if (page.is_null()) {
            return std::nullopt;
        }
        for (const Json& node : page.value("missing_nodes", Json::array())) {
            if (missing_nodes_.insert(node.get<std::string>()).second) {
                std::cerr << "node " << node << " does not answer: its devices count as offline\n";
            }
        }
        after_ = page.value("next", "");
        return page;
    }

    // Returns whether the hub has answered the last request with a status of 4xx.
    [[nodiscard]] bool was_refused() const { return was_refused_; }
    [[nodiscard]] bool searches() const { return !search_.empty(); }
    // The key after which the next page begins. It is empty after the last page.
    [[nodiscard]] const std::string& after() const { return after_; }
    [[nodiscard]] const std::set<std::string>& missing_nodes() const { return missing_nodes_; }

private:
    // A search of a large fleet takes many requests, and one election should not end it.
    HttpAnswer ask(const std::string& url) {
        constexpr int kSearchTriesMax = 5;
        const auto send = [this, &url] {
            return changes_ ? client_.request("POST", url, body_) : client_.request("GET", url);
        };
        HttpAnswer answer = send();
        for (int tries = 1;
             (searches() || changes_) && answer.status == 503 && tries < kSearchTriesMax; ++tries) {
            std::this_thread::sleep_for(std::chrono::seconds(1));
            answer = send();
        }
        was_refused_ = answer.status / 100 == 4;
        return answer;
    }

    HttpClient client_;
    std::string url_;
    std::string search_;
    std::string after_;
    std::string body_;
    std::set<std::string> missing_nodes_;
    bool changes_ = false;
    bool was_refused_ = false;
};

std::string last_seen_cell(const Json& device) {
    if (device.value("online", false)) {
        return "online";
    }
    const auto time = device.find("last_seen_ms");
    return time != device.end() && time->is_null() ? "never"
                                                   : display::cell(device, "last_seen_ms");
}

TableRow device_row(const Json& device, const DeviceListArguments& arguments) {
    std::string proofs;
    for (const char* kind : {"secrets", "passwords", "certificates"}) {
        if (device.contains(kind)) {
            proofs += (proofs.empty() ? "" : ",") + std::string(kind);
        }
    }
    std::string tags;
    const Json all = device.value("tags", Json::object());
    for (const auto& [name, value] : all.items()) {
        tags += (tags.empty() ? "" : ",") + name + "=" + value.get<std::string>();
    }
    const char* state = device.value("barred", false) ? "barred" : "enabled";
    TableRow row{device.value("key", ""), device.value("enabled", true) ? state : "disabled"};
    if (shows_last_seen(arguments)) {
        row.push_back(last_seen_cell(device));
    }
    if (!certificate_query(arguments).empty()) {
        row.push_back(display::date_cell(device, "certificate_ends_s"));
    }
    for (const Json& value : device.value("matched", Json::object())) {
        row.push_back(value.is_null() ? "-" : value.dump());
    }
    row.push_back(std::move(proofs));
    row.push_back(std::move(tags));
    return row;
}

// Each value that a condition on the shadow has looked at gets a column.
void print_device_rows(const Json::array_t& devices, bool with_titles,
                       const DeviceListArguments& arguments) {
    std::vector<TableRow> rows(1, TableRow{"DEVICE", "STATE"});
    std::string line = "%-48 %-9 ";
    if (shows_last_seen(arguments)) {
        rows.front().emplace_back("LAST SEEN");
        line += "%-20 ";
    }
    if (!certificate_query(arguments).empty()) {
        rows.front().emplace_back("CERTIFICATE ENDS");
        line += "%-20 ";
    }
    const Json matched = devices.empty() ? Json() : devices.front().value("matched", Json());
    for (const auto& column : matched.items()) {
        std::string& title = rows.front().emplace_back(column.key());
        std::ranges::transform(title, title.begin(), [](unsigned char byte) {
            return static_cast<char>(std::toupper(byte));
        });
        line += "%-24 ";
    }
    rows.front().emplace_back("HAS");
    rows.front().emplace_back("TAGS");
    line += "%-24 %";
    for (const Json& device : devices) {
        rows.push_back(device_row(device, arguments));
    }
    print_list(rows, {line, with_titles});
}

// The hub may end a page early, so this asks until it has `max` devices or there are no more.
bool fill_device_page(DevicePages& pages, std::size_t max, Json::array_t& devices) {
    for (bool more = true; more && devices.size() < max; more = !pages.after().empty()) {
        const auto page = pages.next(max - devices.size());
        if (!page) {
            return false;
        }
        devices.insert(devices.end(), page->at("devices").begin(), page->at("devices").end());
    }
    return true;
}

int print_device_list(const DeviceListArguments& arguments) {
    DevicePages pages(arguments);
    for (bool first = true;; first = false) {
        Json::array_t devices;
        if (!fill_device_page(pages, arguments.max, devices)) {
            return 2;
        }
        if (arguments.json) {
            for (const Json& device : devices) {
                std::cout << device.dump() << "\n";
            }
        } else {
            print_device_rows(devices, first, arguments);
        }
        if (pages.after().empty() || std::cout.fail()) {
            return 0;
        }
        if (!arguments.all) {
            std::cerr << (pages.searches() ? "There may be" : "There are")
                      << " more: --all, or --after " << pages.after() << "\n";
            return 0;
        }
    }
}

constexpr std::array<const char*, 3> kDeviceCountKeys = {"all", "online", "disabled"};

void add_device_counts(const Json& part, Json& sum) {
    for (const char* key : kDeviceCountKeys) {
        sum[key] = sum.value(key, std::uint64_t{0}) + part.value(key, std::uint64_t{0});
    }
}

int print_device_counts(const DeviceListArguments& arguments) {
    DevicePages pages(arguments);
    std::map<std::string, Json> products;
    Json total = Json::object();
    const auto add = [&products, &total](const Json& part) {
        const std::string product = part.value("product", "");
        add_device_counts(part,
                          products.try_emplace(product, Json{{"product", product}}).first->second);
        add_device_counts(part, total);
    };
    add_device_counts(Json::object(), total);
    if (!arguments.product.empty()) {
        add(Json{{"product", arguments.product}});
    }
    for (bool more = true; more; more = !pages.after().empty()) {
        const auto page = pages.next(arguments.max);
        if (!page) {
            return 2;
        }
        std::for_each(page->at("counts").begin(), page->at("counts").end(), add);
    }
    std::vector<TableRow> rows(1, TableRow{"PRODUCT", "DEVICES", "ONLINE", "DISABLED"});
    const auto add_row = [&rows](const std::string& name, const Json& counts) {
        rows.emplace_back(1, name);
        for (const char* key : kDeviceCountKeys) {
            rows.back().push_back(counts.at(key).dump());
        }
    };
    total["products"] = Json::array();
    total["missing_nodes"] = pages.missing_nodes();
    for (const auto& [product, counts] : products) {
        total["products"].push_back(counts);
        add_row(product, counts);
    }
    if (arguments.json) {
        return print_answer(total);
    }
    if (products.size() != 1) {
        add_row("(total)", total);
    }
    print_list(rows, {"%-32 %9 %9 %9"});
    return 0;
}

// Effect: counts the devices, and asks whether to go on. Returns 0 for yes, or else the exit
// status.
int confirm_device_change(DeviceListArguments arguments, const std::string& verb) {
    arguments.count = true;
    DevicePages pages(arguments);
    std::uint64_t all = 0;
    for (bool more = true; more; more = !pages.after().empty()) {
        const auto page = pages.next(arguments.max);
        if (!page) {
            return 2;
        }
        for (const Json& product : page->at("counts")) {
            all += product.value("all", std::uint64_t{0});
        }
    }
    if (all == 0) {
        std::cerr << "no device matches, so nothing was done\n";
        return 1;
    }
    return queue_cli::Call().confirm(verb + " " + display::counted(all, "device"),
                                     verb == "delete" || verb == "erase");
}

// A change also takes the devices of a deleted product, so only a count tells of a mistyped one.
bool can_be_counted(DeviceListArguments arguments) {
    arguments.count = true;
    return DevicePages(arguments).next(1).has_value();
}

}  // namespace

bool selects_devices(const DeviceListArguments& arguments) {
    return !arguments.product.empty() || !device_search_query(arguments).empty();
}

int change_devices(const DeviceListArguments& arguments, const std::string& verb, bool yes,
                   const std::string& body) {
    constexpr std::size_t kPageMax = 1'000;
    if (const int no = yes ? 0 : confirm_device_change(arguments, verb)) {
        return no;
    }
    const std::string done =
        verb.ends_with("bind") ? verb.substr(0, verb.size() - 4) + "bound" : verb + "d";
    DevicePages pages(arguments, verb, body);
    std::map<std::string, std::uint64_t> sums{
        {"matched", 0}, {"changed", 0}, {"unchanged", 0}, {"failed", 0}};
    bool whole = true;
    for (bool more = true; more; more = whole && !pages.after().empty()) {
        const auto page = pages.next(kPageMax);
        whole = page.has_value();
        const Json said = page.value_or(Json::object());
        for (auto& [key, sum] : sums) {
            sum += said.value(key, std::uint64_t{0});
        }
        for (const Json& failure : said.value("failures", Json::array())) {
            std::cerr << display::cell(failure, "key") << ": " << display::cell(failure, "error")
                      << "\n";
        }
    }
    // A refusal of the request itself has changed nothing, and stderr has its reason.
    if (sums["matched"] == 0 && (whole ? !can_be_counted(arguments) : pages.was_refused())) {
        return 2;
    }
    if (arguments.json) {
        print_answer(Json(sums));
    } else {
        std::cout << display::counted(sums["changed"], "device") << " " << done << ", "
                  << sums["unchanged"] << " already " << done << ", " << sums["failed"]
                  << " failed\n";
    }
    if (!whole) {
        std::cerr << "It has not finished, and may have " << done << " more: run it again.\n";
        return 2;
    }
    return sums["failed"] == 0 ? 0 : 1;
}

int erase_devices(const DeviceListArguments& arguments, const EraseArguments& how, bool yes) {
    constexpr std::size_t kPageMax = 500;
    if (const int no = yes ? 0 : confirm_device_change(arguments, "erase")) {
        return no;
    }
    DevicePages pages(arguments, "erase", how.body());
    Json sum;
    for (bool more = true; more; more = !pages.after().empty()) {
        const auto page = pages.next(kPageMax);
        if (!page) {
            if (!sum.is_null()) {
                report_erasure(sum, {how.api, false, false, how.json});
            }
            return pages.was_refused() ? 2 : print_error("It has not finished: run it again.");
        }
        add_erased_page(*page, sum);
    }
    return sum.at("matched") == 0 && !can_be_counted(arguments) ? 2 : report_erasure(sum, how);
}

int print_devices(const DeviceListArguments& arguments) {
    return arguments.count ? print_device_counts(arguments) : print_device_list(arguments);
}

}  // namespace causeway::root
