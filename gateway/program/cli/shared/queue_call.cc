#include "gateway/program/cli/shared/queue_call.h"

#include <unistd.h>

#include <algorithm>
#include <iostream>

#include "core/io/text_file.h"
#include "gateway/program/config/written_json.h"

namespace causeway::root::queue_cli {

std::string Call::url(const std::string& path) const {
    return api + "/v1/" + kind + "s" + (name.empty() ? "" : "/" + escape_url(name)) + path;
}

Json Call::ask(const std::string& method, const std::string& path, const Json& content) const {
    return ask_api(method, url(path),
                   content.is_null() ? std::nullopt : std::optional(content.dump()));
}

Json Call::ask_pages(const std::string& path, const std::string& list) const {
    Json items = Json::array();
    for (std::string query;;) {
        const Json page = ask("GET", path + query);
        if (page.is_null()) {
            return {};
        }
        items.insert(items.end(), page.at(list).begin(), page.at(list).end());
        warn_of_missing_sets(page);
        if (!page.contains("next")) {
            return items;
        }
        query = "?after=" + escape_url(page.at("next").get<std::string>());
    }
}

Json Call::with_settings() const {
    constexpr std::size_t kFileBytesMax = std::size_t{1} << 20;
    const Result<std::string> text = settings.starts_with('@')
                                         ? io::read_text(settings.substr(1), kFileBytesMax)
                                         : Result<std::string>(settings.empty() ? "{}" : settings);
    if (!text) {
        std::cerr << "--settings: " << text.error().message << "\n";
        return {};
    }
    const auto given = parse_written_json("--settings", *text);
    if (!given || !given->value.is_object()) {
        std::cerr << (given ? "" : given.error().message + "\n")
                  << "--settings: must be a JSON object, or @FILE with one\n";
        return {};
    }
    Json merged = given->value;
    for (const auto& item : body.items()) {
        Json& member = merged[item.key()];
        if (member.is_object() && item.value().is_object()) {
            member.update(item.value());
        } else {
            member = item.value();
        }
    }
    return merged;
}

int Call::report(const Json& answer, const std::string& sentence) const {
    if (answer.is_null()) {
        return 2;
    }
    if (json) {
        print_json(answer);
    } else {
        std::cout << sentence << "\n";
    }
    return 0;
}

int Call::show(const std::string& path, const std::function<void(const Json&)>& print) const {
    const Json answer = ask("GET", path);
    if (answer.is_null() || json) {
        return report(answer, "");
    }
    print(answer);
    warn_of_missing_sets(answer);
    return 0;
}

int Call::confirm(const std::string& what, bool is_final) const {
    if (yes) {
        return 0;
    }
    if (::isatty(STDIN_FILENO) != 1) {
        std::cerr << "This would " << what << ". Add --yes to do it.\n";
        return 2;
    }
    std::cerr << "This will " << what << (is_final ? ", and cannot be undone" : "")
              << ". Go on? [y/N] ";
    std::string answer;
    std::getline(std::cin, answer);
    if (answer == "y" || answer == "Y" || answer == "yes") {
        return 0;
    }
    std::cerr << "nothing was done\n";
    return 1;
}

tl::expected<HttpAnswer, int> send_confirming(const std::string& method, const std::string& url,
                                              const std::string& body, bool yes) {
    HttpAnswer answer = send_request(method, url, body);
    const Json told = Json::parse(answer.body, nullptr, false);
    if (!told.is_object() || told.value("code", "") != "would_delete") {
        return answer;
    }
    std::string what = told.value("error", "");
    what.resize(std::min(what.size(), what.rfind(';')));
    what.erase(0, std::min(what.size(), what.find("delete")));
    Call asking;
    asking.yes = yes;
    if (const int refused = asking.confirm(what); refused != 0) {
        return tl::unexpected(refused);
    }
    if (yes) {
        std::cerr << "This will " << what << ".\n";
    }
    const char* joint = url.find('?') == std::string::npos ? "?" : "&";
    return send_request(method, url + joint + "confirm=true", body);
}

int Call::change(const std::string& method, const std::string& path, const Json& content,
                 const std::string& sentence) const {
    const auto answer = send_confirming(method, url(path), content.dump(), yes);
    return answer ? report(json_or_null(*answer), sentence) : answer.error();
}

std::string query_text(const Json& parameters) {
    std::string query;
    for (const auto& item : parameters.items()) {
        const Json& value = item.value();
        query.append(query.empty() ? "?" : "&").append(item.key()).append("=");
        query.append(escape_url(value.is_string() ? value.get<std::string>() : value.dump()));
    }
    return query;
}

void warn_of_missing_sets(const Json& answer) {
    for (const Json& set : answer.value("missing_sets", Json::array())) {
        std::cerr << "set " << set << " does not answer: its part of the numbers is missing\n";
    }
    for (const Json& set : answer.value("stale_sets", Json::array())) {
        std::cerr << "the leader of set " << set
                  << " does not answer: its part of the numbers may be old\n";
    }
}

}  // namespace causeway::root::queue_cli
