/** Flags whose value may mean something else than the user thinks. The base class prints what it means. */
export interface Explanation {
  /** Follows the flag's name. */
  readonly text: string;
  readonly isWarning: boolean;
}

/** An option of a flag's definition. */
export type Explainable<Value> = { readonly explain?: (value: Value) => Explanation | undefined };

/** Returns the explanations of the flags that have a value. */
export function explainFlags(definitions: object, values: Readonly<Record<string, unknown>>): Explanation[] {
  return Object.entries(definitions).flatMap(([name, { explain }]: [string, Explainable<unknown>]) => {
    const explanation = values[name] === undefined ? undefined : explain?.(values[name]);
    return explanation ? [{ ...explanation, text: `--${name} ${explanation.text}` }] : [];
  });
}
