import { may } from "../../hub/session";
import { withQuery } from "../../route";
import { type Question, Action, Badge, Card, Notice, Table, Time, confirming } from "../../ui";
import { activateBy, readRuleSets } from "./activation";
import { Diff } from "./diff";
import { type RuleSets, type Version, activeFiles } from "./model";

/** The hub refuses it if its rules are no longer as `seen`. */
const activation = (version: number, seen: RuleSets) => () =>
  confirming("/v1/rules/activate", (path) =>
    activateBy("POST", path, { version, base: seen.active, base_canary: seen.canary }),
  );

const canaryEnds = ({ canary }: RuleSets, version: number) => (
  <Notice tone="warn">{!!canary && canary !== version && `This ends the canary of version ${canary}.`}</Notice>
);

export function activate({ version, files }: Version, seen: RuleSets): Question {
  return {
    title: seen.active ? `Go from version ${seen.active} to ${version}?` : `Go from rules_dir to version ${version}?`,
    wide: true,
    body: (
      <>
        {canaryEnds(seen, version)}
        {seen.evaluated?.files_withheld ? (
          <Notice tone="warn">This replaces all rules and sinks in force, whose files cannot be shown here.</Notice>
        ) : (
          <Diff before={activeFiles(seen)} after={files} />
        )}
      </>
    ),
    run: activation(version, seen),
  };
}

const returnToFolder = (seen: RuleSets): Question => ({
  title: "Return to rules_dir?",
  body: (
    <>
      {canaryEnds(seen, 0)}
      <p>Each node then runs the rule files in its own folder. The versions are kept.</p>
    </>
  ),
  run: activation(0, seen),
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
            ask={async () => activate(one, await readRuleSets())}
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
          {!!active && may("rules") && (
            <Action label="Return to rules_dir" ask={async () => returnToFolder(await readRuleSets())} />
          )}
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
