/** A labelled choice of one of several names. */

interface SelectProps<Option> {
  readonly label: string;
  readonly options: readonly Option[];
  readonly value: Option;
  readonly onChange: (option: Option) => void;
}

export const Select = <Option extends string>({ label, options, value, onChange }: SelectProps<Option>) => (
  <select
    aria-label={label}
    title={label}
    value={value}
    onChange={({ currentTarget }) => onChange(currentTarget.value as Option)}
  >
    {options.map((option) => (
      <option value={option}>{option}</option>
    ))}
  </select>
);
