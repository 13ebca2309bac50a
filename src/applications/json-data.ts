/** Reads the JSON that applications store in znodes. Anyone may have written it, so nothing here throws. Pure. */

type Fields = Readonly<Record<string, unknown>>;

/** Returns the fields of an object, and none for any other value. */
export const fieldsOf = (value: unknown): Fields => (typeof value === 'object' && value !== null ? { ...value } : {});

/** Returns undefined if the data is not JSON. */
export function parseFields(data: Buffer | null): Fields | undefined {
  try {
    return fieldsOf(JSON.parse(data?.toString() ?? ''));
  } catch {
    return undefined;
  }
}

/** Creates a function that returns the first of these fields of a JSON object, as text. */
export const jsonFieldReader =
  (...names: readonly string[]) =>
  (data: Buffer | null): string | undefined => {
    const fields = parseFields(data);
    const values = names.map((name) => fields?.[name]);
    const value = values.find((each) => typeof each === 'string' || typeof each === 'number');
    return value === undefined ? undefined : String(value);
  };
