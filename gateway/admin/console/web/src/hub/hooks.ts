// How views get their data.
import { useLayoutEffect, useState } from "preact/hooks";
import { Store, useStore } from "../store";
import { Refusal, generation, request, withoutApiAdvice } from "./request";
import { want } from "./stream";

/** With neither, it is still on its way. */
export interface Answer<T> {
  data?: T;
  error?: Refusal;
  /** It is too large for the stream, and was read once. */
  still?: boolean;
}

/** What any answer may say about its own gaps. */
export interface Page {
  next?: string;
  missing_nodes?: (string | number)[];
  missing_sets?: number[];
}

const PAUSE_MAX_MS = 60_000;

/** Such as a set that is electing its leader, which is no reason to empty the page. */
const passes = (error?: Refusal) => error && (error.status === 0 || error.status >= 500);

/** An answer with what it was asked for, and the generation in which it came. */
type Kept<T> = Answer<T & Page> & { path?: string; generation?: number };

/** How many answers on the page are older than the last change. */
const outdated = new Store(0);
const OUTDATED_WAIT_MS = 2000;

function useKept<T>(path: string | false) {
  const [answer, setAnswer] = useState<Kept<T>>({});
  const isOutdated = answer.generation !== useStore(generation) && answer.path === path;
  useLayoutEffect(() => {
    if (!isOutdated) return;
    outdated.set(outdated.value + 1);
    return () => outdated.set(outdated.value - 1);
  }, [isOutdated]);
  const keep = (next: (old: Kept<T>) => Kept<T>) =>
    setAnswer((old) => ({ ...next(old), generation: generation.value }));
  return [answer, keep] as const;
}

/** Resolves when the page shows the effect of the last change, or soon if the node does not answer. */
export const pageIsCurrent = () =>
  new Promise<void>((resolve) => {
    if (!outdated.value) return resolve();
    const stop = outdated.listen(() => outdated.value || end());
    const timer = setTimeout(end, OUTDATED_WAIT_MS);
    function end() {
      stop();
      clearTimeout(timer);
      resolve();
    }
  });

/** The answer to a GET, kept up to date by the stream. A view may watch 15 paths. */
export function useWatch<T>(path: string | false): Answer<T & Page> {
  const [answer, setAnswer] = useKept<T>(path);
  useLayoutEffect(() => {
    if (!path) return;
    const watch = (event: { path: string; status: number; body: T & Page & { error?: string } }) => {
      if (event.path !== path) return;
      const error =
        event.status === 200
          ? undefined
          : new Refusal(event.status, event.body, event.body.error && withoutApiAdvice(event.body.error));
      setAnswer((old) => ({
        path,
        error,
        data: !error ? event.body : passes(error) && old.path === path ? old.data : undefined,
      }));
    };
    return want({ query: () => ({ watch: path }), on: { watch } });
  }, [path]);
  const tooLarge = answer.path === path && answer.error?.status === 413;
  const read = useRead<T>(tooLarge && path);
  if (tooLarge) return { ...read, still: true };
  return answer.path === path ? answer : {};
}

/**
 * The answer to a GET that is large, or should hold still while it is read. It is asked again after each change, and
 * a few times while it is incomplete. `wishes` that may be too long for a URL are POSTed.
 */
export function useRead<T>(path: string | false, wishes?: object): Answer<T & Page> {
  const [answer, setAnswer] = useKept<T>(path);
  useLayoutEffect(() => {
    if (!path) return;
    let wanted = true;
    const read = async (pauseMs: number) => {
      const { data, error }: Answer<T & Page> = await request<T & Page>(wishes ? "POST" : "GET", path, wishes).then(
        (body) => ({ data: body }),
        (refusal: Refusal) => ({ error: refusal }),
      );
      if (!wanted) return;
      setAnswer((old) => ({ path, error, data: passes(error) && old.path === path ? old.data : data }));
      const incomplete = passes(error) || data?.missing_nodes?.length || data?.missing_sets?.length;
      if (incomplete && pauseMs < PAUSE_MAX_MS) setTimeout(() => wanted && read(2 * pauseMs), pauseMs);
    };
    void read(1000);
    return () => {
      wanted = false;
    };
  }, [path, JSON.stringify(wishes), useStore(generation)]);
  return answer.path === path ? answer : {};
}
