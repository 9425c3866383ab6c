// Uploading a file of this computer to the hub, one part at a time (docs/devices/files.md).
import { useEffect } from "preact/hooks";
import { Refusal, change, refresh, request } from "../../hub/request";
import { ownScope } from "../../hub/session";
import { Store, useStore } from "../../store";
import { bytes } from "../../text/format";
import { Sha256 } from "../../text/sha256";
import { pathOf } from "./model";

export interface StoredFile {
  name: string;
  id: string;
  state: "stored" | "uploading";
  size: number;
  sha256: string;
  md5?: string;
  created_ms: number;
  next_offset?: number;
  part_bytes?: number;
}

export type Expected = Partial<Pick<StoredFile, "size" | "sha256">>;

const FILE_BYTES_MAX = 2 ** 30;
const HASHED_BYTES = 2 ** 20;
/** An upload gives up when no node has taken a part for this long. */
const PATIENCE_MS = 60_000;

export const filePath = (name: string) => `/v1/files/${pathOf([name])}`;

/** Closing the dialog stops the upload after the part that is under way. */
function Progress({ of }: { of: Upload }) {
  const progress = useStore(of.progress);
  useEffect(() => {
    of.stopped = false;
    return () => void (of.stopped = true);
  }, [of]);
  const size = of.chosen?.size ?? 0;
  return (
    progress && (
      <div class="usage">
        {progress.step}: {bytes(progress.done)} of {bytes(size)}
        <meter aria-label={progress.step} value={progress.done} max={size} />
      </div>
    )
  );
}

export class Upload {
  readonly progress = new Store<{ step: string; done: number } | undefined>(undefined);
  /** Belongs into the dialog that calls `run`. */
  readonly part = (<Progress of={this} />);
  chosen?: File;
  stopped = false;

  chooser(label: string, required = false) {
    return (
      <div class="field">
        <label for="uploaded-file">{label}</label>
        <input
          id="uploaded-file"
          type="file"
          required={required}
          onChange={({ currentTarget }) => (this.chosen = currentTarget.files?.[0])}
        />
      </div>
    );
  }

  /** The chosen file's name, with _ for each character that the hub does not allow, behind a scope's prefix. */
  get name() {
    return this.chosen && (ownScope()?.name_prefix ?? "") + this.chosen.name.replace(/[^\w.:-]/g, "_");
  }

  private show(step: string, done: number) {
    if (this.stopped) throw new Error("The upload was stopped.");
    this.progress.set({ step, done });
  }

  private async sha256Of(file: File) {
    const digest = new Sha256();
    for (let offset = 0; offset < file.size; offset += HASHED_BYTES) {
      this.show("Checking", offset);
      digest.add(await file.slice(offset, offset + HASHED_BYTES).arrayBuffer());
    }
    return digest.finish();
  }

  /** Sending a part again does no harm, so this waits for a node that restarts or a set that has no leader. */
  private async send(path: string, offset: number, part: Blob) {
    for (const until = Date.now() + PATIENCE_MS; ; await new Promise((wake) => setTimeout(wake, 500))) {
      this.show("Uploading", offset);
      try {
        return await request<StoredFile>("PUT", path, part);
      } catch (problem) {
        const mayPass = problem instanceof Refusal && [0, 429, 502, 503, 504].includes(problem.status);
        if (!mayPass || Date.now() > until) throw problem;
      }
    }
  }

  /** Stores the chosen file under this name, if it is the expected one. Returns false if the hub had it already. */
  async run(name: string, expected: Expected = {}): Promise<boolean> {
    const file = this.chosen;
    if (!file?.size || file.size > FILE_BYTES_MAX) throw new Error("The hub stores files of 1 byte to 1 GiB.");
    if ((expected.size ?? file.size) !== file.size)
      throw new Error(`Nothing was uploaded, because the file has ${file.size} bytes, and not ${expected.size}.`);
    const path = filePath(name);
    try {
      const sha256 = await this.sha256Of(file);
      if ((expected.sha256?.toLowerCase() ?? sha256) !== sha256)
        throw new Error(`Nothing was uploaded, because the file has another SHA-256, which is ${sha256}.`);
      let upload = await change<StoredFile>("PUT", path, { size: file.size, sha256 });
      if (upload.state === "stored") return false;
      while (upload.state !== "stored") {
        const { id, next_offset: offset = 0, part_bytes: size = 0 } = upload;
        upload = await this.send(
          `${path}/content?id=${id}&offset=${offset}`,
          offset,
          file.slice(offset, offset + size),
        );
      }
      return true;
    } finally {
      this.progress.set(undefined);
      refresh();
    }
  }
}
