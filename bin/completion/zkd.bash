# Completion of zkd for bash 3.2 and newer. Load it with: eval "$(zkd completion bash)"
# zkd computes the candidates. Neither they nor any text from an engine or from ZooKeeper is ever evaluated.
_zkd() {
  local rest=${COMP_LINE:0:COMP_POINT} stripped word kind value index
  local words=()
  # readline splits words at "=" and ":". Join the parts that have no space between them.
  for ((index = 0; index <= COMP_CWORD; index++)); do
    stripped=${rest#"${rest%%[![:space:]]*}"}
    word=${COMP_WORDS[index]}
    # Use only the part of the current word that is before the cursor.
    if ((index == COMP_CWORD)); then word=$stripped; fi
    if ((index > 0)) && [[ $rest == "$stripped" ]]; then
      words[${#words[@]} - 1]+=$word
    else
      words+=("$word")
    fi
    rest=${stripped#"$word"}
  done
  COMPREPLY=()
  # readline replaces only the end of the word, which is $2. zkd returns the quoted text for that part.
  {
    IFS= read -r kind
    while IFS= read -r value; do COMPREPLY+=("${value%%$'\t'*}"); done
  } < <(command zkd completion candidates --shell=bash -- "${words[@]:1}" "$2" 2>/dev/null </dev/null)
  case $kind in
    znodes)
      # No space follows the slash of a znode with children. bash 3.2 has no compopt, but adds no space to the common
      # prefix of two candidates.
      if [[ ${#COMPREPLY[@]} == 1 && ${COMPREPLY[0]} == */ ]]; then
        compopt -o nospace 2>/dev/null || COMPREPLY+=("${COMPREPLY[0]} ")
      fi
      ;;
    files | folders)
      if [[ $kind == files ]]; then kind=-f; else kind=-d; fi
      compopt -o filenames 2>/dev/null
      while IFS= read -r value; do COMPREPLY+=("$value"); done < <(compgen "$kind" -- "$2")
      ;;
  esac
}
complete -F _zkd zkd
