/** The explanation of a flag value that users could misunderstand. The base command prints it. */
export interface Explanation {
  /** The text that is printed after the flag's name. */
  readonly text: string;
  readonly isWarning: boolean;
}

/** The part of a flag's definition that explains its value. */
export type Explainable<Value> = { readonly explain?: (value: Value) => Explanation | undefined };

/** Returns the explanations of the flags that have a value. */
export function explainFlags(definitions: object, values: Readonly<Record<string, unknown>>): Explanation[] {
  return Object.entries(definitions).flatMap(([name, { explain }]: [string, Explainable<unknown>]) => {
    const explanation = values[name] === undefined ? undefined : explain?.(values[name]);
    const flag = `--${name}`;
    return explanation ? [{ ...explanation, text: `${flag} ${explanation.text}` }] : [];
  });
}
