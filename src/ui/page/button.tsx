/** A button that can say why it is disabled. */
import type { ButtonHTMLAttributes } from 'preact';
import { useId, useRef } from 'preact/hooks';

const TOOLTIP_MARGIN_PX = 6;

interface ButtonProps extends Omit<ButtonHTMLAttributes, 'disabled'> {
  /** Disables the button, and is shown on hover, focus or touch. */
  readonly disabledReason?: string | false | null;
}

/** Shows a tooltip below a button, within the window. As a popover, it is not clipped by a card or a dialog. */
function showBelow(tooltip: HTMLElement, button: HTMLElement): void {
  tooltip.togglePopover(true);
  const { left, bottom } = button.getBoundingClientRect();
  const maxLeft = document.documentElement.clientWidth - tooltip.offsetWidth - TOOLTIP_MARGIN_PX;
  const maxTop = innerHeight - tooltip.offsetHeight - TOOLTIP_MARGIN_PX;
  tooltip.style.left = `${Math.min(left, maxLeft)}px`;
  tooltip.style.top = `${Math.min(bottom + TOOLTIP_MARGIN_PX, maxTop)}px`;
}

/** Uses `aria-disabled`, because the keyboard cannot reach a button with the attribute `disabled`. */
export function Button({ disabledReason, type = 'button', ...attributes }: ButtonProps) {
  const id = useId();
  const tooltip = useRef<HTMLSpanElement>(null);
  const show = (event: Event): void => {
    if (tooltip.current) showBelow(tooltip.current, event.currentTarget as HTMLElement);
  };
  const hide = (): void => void tooltip.current?.togglePopover(false);
  const whileDisabled: ButtonProps = {
    'aria-disabled': true,
    'aria-describedby': id,
    onClick(event) {
      // This keeps a submit button from submitting its form.
      event.preventDefault();
      show(event);
    },
    onMouseEnter: show,
    onFocus: show,
    onMouseLeave: hide,
    onBlur: hide,
  };
  return (
    <>
      <button type={type} {...attributes} {...(disabledReason ? whileDisabled : {})} />
      {disabledReason && (
        <span ref={tooltip} id={id} role="tooltip" popover="auto">
          {disabledReason}
        </span>
      )}
    </>
  );
}
