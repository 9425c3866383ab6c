// The files that the hub stores for jobs (docs/devices/files.md).
import { useWatch } from "../../hub/hooks";
import { change } from "../../hub/request";
import { may } from "../../hub/session";
import { decode, goOn, useRoute } from "../../route";
import { bytes, number, words } from "../../text/format";
import { type Question, Action, Card, Facts, Loaded, Name, Table, Time, View } from "../../ui";
import { type StoredFile, Upload, filePath } from "./upload";

function askToUpload(): Question {
  const upload = new Upload();
  return {
    title: "Upload a file",
    submit: "Upload",
    parts: (
      <>
        {upload.chooser("File, of up to 1 GiB", true)}
        {upload.part}
      </>
    ),
    fields: [{ name: "name", label: "Name in the hub", hint: "By default it keeps its own name.", trim: true }],
    run: async ({ name = upload.name ?? "" }) =>
      (await upload.run(name)) ? `The file ${name} is stored.` : `The hub already has ${name}.`,
  };
}

const askToDelete = (name: string): Question => ({
  title: `Delete ${name}?`,
  body: "This cannot be undone. The hub refuses it while an open job needs the file.",
  async run() {
    await change("DELETE", filePath(name));
    goOn("#/files");
    return "The file is deleted.";
  },
});

function OneFile({ name }: { name: string }) {
  const answer = useWatch<StoredFile>(filePath(name));
  const mayChange = answer.data && may("devices");
  return (
    <View
      title={name}
      parent={["Files", "#/files"]}
      actions={mayChange && <Action label="Delete" look="danger" ask={() => askToDelete(name)} />}
    >
      <Loaded from={answer}>
        {(file) => (
          <Card>
            <Facts
              of={{
                State: words(file.state),
                Size: `${bytes(file.size)} (${number(file.size)} bytes)`,
                "SHA-256": file.sha256,
                MD5: file.md5,
                Created: <Time ms={file.created_ms} />,
                Content: mayChange && file.state === "stored" && (
                  <a href={`.${filePath(name)}/content`} download={name}>
                    Download
                  </a>
                ),
              }}
            />
          </Card>
        )}
      </Loaded>
    </View>
  );
}

export function Files() {
  const [, name] = useRoute().parts;
  const list = useWatch<{ files: StoredFile[] }>(!name && "/v1/files");
  if (name) return <OneFile name={decode(name)} />;
  return (
    <View title="Files" actions={may("devices") && <Action label="Upload a file" look="primary" ask={askToUpload} />}>
      <Card>
        <Loaded from={list}>
          {({ files }) => (
            <Table
              rows={files}
              id={(file) => file.name}
              empty="The hub stores firmware and other files that jobs roll out. There is none yet."
              columns={[
                ["File", (file) => <Name of={file.name} to={`#/files/${file.name}`} />, "wide"],
                ["State", (file) => words(file.state)],
                ["Size", (file) => bytes(file.size), "number"],
                ["Created", (file) => <Time ms={file.created_ms} />],
                ["SHA-256", (file) => `${file.sha256.slice(0, 16)}…`],
              ]}
            />
          )}
        </Loaded>
      </Card>
    </View>
  );
}
