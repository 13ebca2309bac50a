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
  // If the user chooses the same file again, the browser sends `cancel`. Only the new `File` can read a changed file.
  const reportFile = (): void => onInput(input.current?.files?.[0]);
  return (
    <label>
      File
      <input ref={input} type="file" required onInput={reportFile} onCancel={reportFile} />
    </label>
  );
}
