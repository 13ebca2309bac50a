/** Reads a response that consists of lines. */

/** Calls `onLines` for each part that arrives, with the lines that it completes. An unfinished last line is dropped. */
export async function readLines(response: Response, onLines: (lines: readonly string[]) => void): Promise<void> {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (let part = await reader?.read(); part && !part.done; part = await reader?.read()) {
    const [first = '', ...others] = part.value.split('\n');
    const lines = [rest + first, ...others];
    rest = lines.pop() ?? '';
    onLines(lines);
  }
}
