#include "rules/convert/cloudformation.h"

#include <string>
#include <string_view>
#include <utility>

#include "rules/sql/parser.h"

namespace causeway::rules {
namespace {

// A resource is marked as ".NAME", which is where Terraform's references have their name too.
std::string referred_to(const std::string& name, const Block& document, Notes& notes) {
    const Block& parameter = document["Parameters"].named(name);
    const Block& value = parameter["Default"];
    if (value.kind == Block::Kind::kText && !value.key.empty() &&
        !parameter["Type"].text.starts_with("AWS::SSM") && parameter["NoEcho"].flag() != true) {
        notes.check("the parameter " + name + " is taken to have its default, '" + value.text +
                    "'");
        return value.text;
    }
    return name == "AWS::NoValue" ? "" : std::string(kUnresolved) + "." + name + "›";
}

// Fn::Sub. Its ${!x} is the text ${x}.
std::string substituted(const Block& call, const Block& document, Notes& notes) {
    std::string_view rest = call.children.empty() ? call.text : call.children[0].text;
    std::string made;
    while (made.size() <= sql::kQueryBytesMax) {
        const std::size_t open = rest.find("${");
        const std::size_t close = rest.find('}', open);
        if (close == std::string_view::npos) {
            return made.append(rest);
        }
        const std::string name(rest.substr(open + 2, close - open - 2));
        const Block& given = (call.children.empty() ? call : call.children.back()).named(name);
        made.append(rest.substr(0, open));
        if (name.starts_with('!')) {
            made.append("${").append(name, 1).append("}");
        } else {
            made += given.key.empty() ? referred_to(name, document, notes) : given.text;
        }
        rest.remove_prefix(close + 1);
    }
    return std::string(kUnresolved);
}

// Precondition: its arguments are resolved.
std::string intrinsic_value(const Block& call, const Block& document, Notes& notes) {
    if (call.key == "Ref") {
        return referred_to(call.text, document, notes);
    }
    if (call.key == "Fn::Sub") {
        return substituted(call, document, notes);
    }
    if (call.key == "Fn::GetAtt") {
        return std::string(kUnresolved) + "." +
               (call.children.empty() ? call.text : call.children[0].text);
    }
    if (call.key == "Fn::Join" && call.children.size() == 2 &&
        call.children[1].kind == Block::Kind::kList) {
        std::string made;
        std::string_view between;
        for (const Block& part : call.children[1].children) {
            made.append(std::exchange(between, call.children[0].text)).append(part.text);
            if (made.size() > sql::kQueryBytesMax) {
                return std::string(kUnresolved);
            }
        }
        return made;
    }
    return std::string(kUnresolved) + call.key + "›";
}

}  // namespace

bool is_intrinsic(const Block& block) {
    return block.children.size() == 1 &&
           (block.children[0].key == "Ref" || block.children[0].key.starts_with("Fn::"));
}

void resolve_intrinsics(Block& block, const Block& document, Notes& notes) {
    for (Block& child : block.children) {
        resolve_intrinsics(child, document, notes);
    }
    if (is_intrinsic(block)) {
        block.text = intrinsic_value(block.children[0], document, notes);
        block.kind = Block::Kind::kText;
        block.children.clear();
    }
    if (block.text.find("{{resolve:") != std::string::npos) {
        block.text = kUnresolved;
    }
}

}  // namespace causeway::rules
