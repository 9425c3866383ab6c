import { request } from "../../hub/request";
import { may } from "../../hub/session";
import { withQuery } from "../../route";
import { type Question, Action, Badge, Card, Table, Time, confirming } from "../../ui";
import { activateBy } from "./activation";
import { Diff } from "./diff";
import { type RuleSets, type Version, activeFiles } from "./model";

export async function activate({ version, files }: Version): Promise<Question> {
  const now = await request<RuleSets>("GET", "/v1/rules");
  return {
    title: now.active ? `Go from version ${now.active} to ${version}?` : `Go from rules_dir to version ${version}?`,
    wide: true,
    body: <Diff before={activeFiles(now)} after={files} />,
    run: () => confirming("/v1/rules/activate", (path) => activateBy("POST", path, { version })),
  };
}

const returnToFolder = (): Question => ({
  title: "Return to rules_dir?",
  body: "Each node then runs the rule files in its own folder. The versions are kept.",
  run: () => confirming("/v1/rules/activate", (path) => activateBy("POST", path, { version: 0 })),
});

export function Versions({ sets: { active, versions } }: { sets: RuleSets }) {
  function buttons(one: Version) {
    const before = versions[versions.indexOf(one) - 1];
    const title = before ? `From version ${before.version} to ${one.version}` : `All of version ${one.version}`;
    return (
      <>
        {one.version !== active && (
          <Action
            label={one.version < active && !one.only_tried ? "Roll back" : "Activate"}
            ask={() => activate(one)}
          />
        )}
        <Action
          label="Changes"
          ask={() => ({ title, wide: true, body: <Diff before={before?.files ?? []} after={one.files} /> })}
        />
      </>
    );
  }
  return (
    <Card
      title="Versions"
      actions={
        <>
          {!!active && may("rules") && <Action label="Return to rules_dir" ask={returnToFolder} />}
          <a class="button" href={withQuery("#/audit", { text: "/v1/rules" })}>
            Who changed what
          </a>
        </>
      }
    >
      <Table
        rows={[...versions].reverse()}
        id={(one) => one.version}
        empty="Each activation makes a version, to which you can roll back. There is none yet."
        columns={[
          [
            "Version",
            (one) => (
              <>
                {one.version} {one.version === active && <Badge tone="good">active</Badge>}
                {one.only_tried && <Badge>only tried</Badge>}
              </>
            ),
          ],
          ["Created", (one) => <Time ms={one.at_ms} />],
          ["Comment", (one) => one.comment, "wide"],
          ["Files", (one) => one.files.length, "number"],
          may("rules") && ["Actions", buttons, "buttons"],
        ]}
      />
    </Card>
  );
}
