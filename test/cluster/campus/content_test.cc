#include "cluster/campus/content.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace causeway::campus {
namespace {

struct Content : testing::Test {
    static void put(control::Model& model, const char* kind, const char* name, const char* text) {
        model.documents[{kind, name}] = {kind, name, ++model.documents_revision, text, {}};
    }
    static control::RuleVersion rules(std::uint64_t version, const char* text) {
        return {version, {{"a.json", text}}, {}, {}, 0, {}};
    }
    void expect_adopted(const std::vector<control::Command>& commands) const {
        const auto adopted = commands_to_copy_rules_and_documents(own, first);
        ASSERT_EQ(adopted.size(), commands.size());
        for (std::size_t at = 0; at < commands.size(); ++at) {
            EXPECT_EQ(adopted[at].command, control::encode(commands[at])) << at;
        }
    }
    control::Model own;
    control::Model first;
};

TEST_F(Content, RulesAreReplacedFromTheFirstThatDiffersAndComeBeforeDocuments) {
    own.rules = {rules(1, "a"), rules(2, "other"), rules(3, "c")};
    own.active_rules = 1;
    first.rules = {rules(1, "a"), rules(2, "b"), rules(3, "c")};
    first.active_rules = 2;
    put(own, "product", "same", "1");
    put(own, "product", "gone", "2");
    put(first, "product", "new", "3");
    put(first, "product", "same", "1");
    expect_adopted({control::PutRules{rules(2, "b")}, control::ActivateRules{2},
                    control::PutRules{rules(3, "c")}, control::DeleteDocument{"product", "gone"},
                    control::PutDocument{"product", "new", control::kAnyDocument, "3"}});
}

TEST_F(Content, AReturnToTheFoldersIsFollowed) {
    own.rules = first.rules = {rules(1, "a")};
    own.active_rules = 1;
    own.level = 22;
    expect_adopted({control::ActivateRules{0}});
}

TEST_F(Content, AlarmsStayInTheirCampus) {
    const std::uint64_t digest = rules_and_documents_digest(first);
    put(own, "alarms", "here", "1");
    put(first, "alarms", "there", "2");
    expect_adopted({});
    EXPECT_EQ(rules_and_documents_digest(first), digest);
    put(first, "product", "new", "3");
    EXPECT_NE(rules_and_documents_digest(first), digest);
}

}  // namespace
}  // namespace causeway::campus
