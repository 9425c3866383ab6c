// How views get their data.
import { useLayoutEffect, useState } from "preact/hooks";
import { useStore } from "../store";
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

/** The answer to a GET, kept up to date by the stream. A view may watch 15 paths. */
export function useWatch<T>(path: string | false): Answer<T & Page> {
  const [answer, setAnswer] = useState<Answer<T & Page> & { path?: string }>({});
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
  const [answer, setAnswer] = useState<Answer<T & Page> & { path?: string }>({});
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
