/** The confirmation that each change of a protected remote needs. */
import { useConnection } from '../live.js';

interface ConfirmNameProps {
  /** What the user has typed. Send it as the request's `confirmation`. */
  readonly value: string;
  readonly onInput: (value: string) => void;
}

/** Returns why a change cannot be sent yet with this confirmation, or undefined if it can. */
export function useMissingConfirmation(value: string): string | undefined {
  const { greeting } = useConnection();
  const isMissing = greeting?.isProtected && value !== greeting.name;
  return isMissing ? `This remote is protected: type "${greeting.name}" to confirm` : undefined;
}

/** Prompts for the name of a protected remote. It shows nothing for other targets. */
export function ConfirmName({ value, onInput }: ConfirmNameProps) {
  const { greeting } = useConnection();
  if (!greeting?.isProtected) return null;
  return (
    <label class="confirm-name">
      <span>
        This remote is protected. To confirm, type <b>{greeting.name}</b>
      </span>
      <input
        autocomplete="off"
        spellcheck={false}
        value={value}
        onInput={({ currentTarget }) => onInput(currentTarget.value)}
      />
    </label>
  );
}
