/** The field in which the user chooses a file. */
import { useLayoutEffect, useRef } from 'preact/hooks';

interface FileFieldProps {
  readonly file: File | undefined;
  readonly onInput: (file: File | undefined) => void;
}

export function FileField({ file, onInput }: FileFieldProps) {
  const input = useRef<HTMLInputElement>(null);
  // The field is created again when the user comes back from the preview.
  useLayoutEffect(() => {
    if (!file || !input.current) return;
    const selection = new DataTransfer();
    selection.items.add(file);
    input.current.files = selection.files;
  }, []);
  return (
    <label>
      File
      <input ref={input} type="file" required onInput={({ currentTarget }) => onInput(currentTarget.files?.[0])} />
    </label>
  );
}
