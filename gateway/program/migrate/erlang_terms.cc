#include "gateway/program/migrate/erlang_terms.h"

#include <algorithm>
#include <utility>

#include "core/base/encoding.h"

namespace causeway::migrate {
namespace {

constexpr std::size_t kTermDepthMax = 32;

class TermTextReader {
public:
    explicit TermTextReader(std::string_view text) : rest_(text) {}

    Result<std::vector<Term>> read() {
        std::vector<Term> terms;
        for (skip_blanks(); !rest_.empty(); skip_blanks()) {
            terms.push_back(term(0));
            expect(".");
        }
        return fault_.empty() ? Result<std::vector<Term>>(std::move(terms)) : fail(fault_);
    }

private:
    std::string_view take_up_to(std::size_t end) {
        const std::string_view taken = rest_.substr(0, end);
        line_ += static_cast<std::size_t>(std::count(taken.begin(), taken.end(), '\n'));
        rest_.remove_prefix(taken.size());
        return taken;
    }
    void skip_blanks() {
        take_up_to(rest_.find_first_not_of(" \t\r\n"));
        while (rest_.starts_with('%')) {
            take_up_to(rest_.find('\n'));
            take_up_to(rest_.find_first_not_of(" \t\r\n"));
        }
    }
    bool take(std::string_view what) {
        skip_blanks();
        return rest_.starts_with(what) && !take_up_to(what.size()).empty();
    }
    void expected(const std::string& what) {
        if (fault_.empty()) {
            fault_ = "line " + std::to_string(line_) + ": expected " + what;
        }
        rest_ = {};
    }
    void expect(const std::string& what) {
        if (!take(what)) {
            expected("'" + what + "'");
        }
    }

    std::string quoted() {
        const char quote = take_up_to(1).front();
        std::string text;
        while (!rest_.empty() && rest_.front() != quote) {
            const bool escaped = rest_.front() == '\\';
            take_up_to(escaped ? 1 : 0);
            if (escaped && rest_.find_first_of("bdefnrstvx^01234567") == 0) {
                expected("the character itself in the place of its escape");
            }
            text += take_up_to(1);
        }
        expect(std::string(1, quote));
        return text;
    }

    Term term(std::size_t depth) {
        skip_blanks();
        Term made{.line = line_};
        if (depth > kTermDepthMax) {
            expected("less nesting");
        } else if (rest_.starts_with('{') || rest_.starts_with('[')) {
            made.kind = take_up_to(1) == "{" ? Term::Kind::kTuple : Term::Kind::kList;
            const std::string close = made.kind == Term::Kind::kTuple ? "}" : "]";
            if (!take(close)) {
                do {
                    made.items.push_back(term(depth + 1));
                } while (take(","));
                expect(close);
            }
        } else if (take("<<")) {
            made = term(depth + 1);
            take("/utf8");
            expect(">>");
        } else if (rest_.starts_with('"') || rest_.starts_with('\'')) {
            made.kind = rest_.starts_with('"') ? Term::Kind::kString : Term::Kind::kWord;
            made.text = quoted();
        } else {
            made.text = take_up_to(rest_.find_first_of(" \t\r\n%,.{}[]\"'<>"));
            if (made.text.empty()) {
                expected("a value");
            }
        }
        return made;
    }

    std::string_view rest_;
    std::size_t line_ = 1;
    std::string fault_;
};

class TermBytesReader : public ByteReader {
public:
    using ByteReader::ByteReader;

    std::size_t number(std::size_t size) { return from_big_endian(raw(size)); }

    // The tags are letters of ASCII. Floats and large numbers are passed over, and a map is a list
    // of its keys and values.
    Term term(std::size_t depth) {
        switch (const std::size_t tag = depth > kTermDepthMax ? 0 : number(1)) {
            case 'a':
            case 'b':
                return {Term::Kind::kWord, std::to_string(number(tag == 'a' ? 1 : 4))};
            case 'd':
            case 'v':
                return {Term::Kind::kWord, std::string(raw(number(2)))};
            case 's':
            case 'w':
                return {Term::Kind::kWord, std::string(raw(number(1)))};
            case 'k':
            case 'm':
                return {Term::Kind::kString, std::string(raw(number(tag == 'k' ? 2 : 4)))};
            case 'h':
            case 'i':
                return {Term::Kind::kTuple, "", terms(number(tag == 'h' ? 1 : 4), depth)};
            case 'j':
                return {Term::Kind::kList};
            case 'l': {
                Term list{Term::Kind::kList, "", terms(number(4), depth)};
                term(depth + 1);  // its tail
                return list;
            }
            case 't':
                return {Term::Kind::kList, "", terms(2 * number(4), depth)};
            case 'F':
            case 'n':
                raw(tag == 'F' ? 8 : number(1) + 1);
                return {};
            default:
                fail();
                return {};
        }
    }

private:
    std::vector<Term> terms(std::size_t count, std::size_t depth) {
        std::vector<Term> items;
        while (items.size() < count && !failed()) {
            items.push_back(term(depth + 1));
        }
        return items;
    }
};

}  // namespace

Result<std::vector<Term>> read_term_text(std::string_view text) {
    return TermTextReader(text).read();
}

bool is_table(std::string_view bytes) { return bytes.starts_with("\x01\x02\x03\x04"); }

// A backup is a log of Erlang's disk_log: eight bytes, and then each term behind its size and a
// mark.
Result<std::vector<Term>> read_table(std::string_view bytes) {
    constexpr std::size_t kHashedFromBytes = 65'528;  // A term of this size has an MD5 before it.
    constexpr std::size_t kTermVersion = 131;
    TermBytesReader log(bytes);
    log.raw(8);
    std::vector<Term> rows;
    while (!log.at_end()) {
        const std::size_t size = log.number(4);
        const bool marked = log.raw(4) == "bWLA";
        log.raw(size >= kHashedFromBytes ? 16 : 0);
        TermBytesReader item(log.raw(size));
        const bool versioned = item.number(1) == kTermVersion;
        Term row = item.term(0);
        if (!marked || !versioned || log.failed() || item.failed() || row.items.empty()) {
            return fail("The table is damaged or cut short. Export it again.");
        }
        if (row.items[0].text != "log_header" && row.items[0].text != "schema") {
            rows.push_back(std::move(row));
        }
    }
    return rows;
}

}  // namespace causeway::migrate
