// SPDX-License-Identifier: Apache-2.0
#include "base/flags/flags_extra.h"

#include "base/flags/flags_internal.h"

// ---- manual page -------------------------------------------------------------------------------

// Escapes text for roff, which reads any backslash, and a leading dot or apostrophe, as a command.
static void put_roff(struct buf *out, str text)
{
    for (size_t i = 0; i < text.n; i++) {
        bool is_start = i == 0 || text.p[i - 1] == '\n';
        if (is_start && (text.p[i] == '.' || text.p[i] == '\''))
            buf_put(out, S("\\&"));
        if (text.p[i] == '\\')
            buf_put(out, S("\\e"));
        else
            buf_put_c(out, text.p[i]);
    }
    buf_put_c(out, '\n');
}

// Writes a path or a command line in bold. roff may print a plain hyphen as a character that a
// shell does not accept.
static void put_roff_literal(struct buf *out, const char *text)
{
    buf_put(out, S("\\fB"));
    for (const char *c = text; *c; c++) {
        if (*c == '-')
            buf_put(out, S("\\-"));
        else if (*c == '\'')
            buf_put(out, S("\\(aq"));
        else if (*c == '\\')
            buf_put(out, S("\\e"));
        else
            buf_put_c(out, *c);
    }
    buf_put(out, S("\\fR\n"));
}

static void put_man_flags(struct buf *out, const struct flag *items, size_t count,
                          enum flags_style style)
{
    for (size_t i = 0; i < count; i++) {
        if (items[i].is_hidden)
            continue;
        buf_put(out, S(".TP\n\\fB"));
        defer(buf_done) struct buf help = {0};
        if (style == FLAGS_GO) {
            flag_put_go_usage(out, &items[i]);
            flag_put_go_help(&help, &items[i]);
        } else {
            flag_put_usage(out, &items[i], false);
            buf_put(&help, str_c(items[i].help));
        }
        buf_put(out, S("\\fR\n"));
        str rest = buf_str(&help), line;
        while (str_cut(rest, '\n', &line, &rest)) {
            put_roff(out, line);
            buf_put(out, S(".br\n")); // roff would join the lines
        }
        put_roff(out, line);
    }
}

static void put_man_commands(struct buf *out, const struct flags_command *items, size_t count,
                             str parents, enum flags_style style)
{
    for (size_t i = 0; i < count; i++) {
        const struct flags_command *c = &items[i];
        defer(buf_done) struct buf name = {0};
        buf_printf(&name, "%.*s%s ", STR(parents), c->name);
        if (c->is_hidden)
            continue;
        if (c->command_count) {
            put_man_commands(out, c->commands, c->command_count, buf_str(&name), style);
            continue;
        }
        buf_printf(out, ".SS\n\\fB%.*s", STR(str_trim(buf_str(&name))));
        flag_put_command_usage(out, c);
        buf_put(out, S("\\fR\n.PP\n"));
        put_roff(out, str_c(c->help));
        put_man_flags(out, c->items, c->count, style);
    }
}

// Returns the first sentence without its full stop, for the NAME section.
static str summary(str about)
{
    size_t n = 0;
    while (n < about.n && !(about.p[n] == '.' && (n + 1 == about.n || about.p[n + 1] <= ' ')))
        n++;
    return str_slice(about, 0, n);
}

static void put_man_closing(struct buf *out, const struct flags_man *man)
{
    buf_put(out, S(".SH \"FILES\"\nThese are the paths of the Debian packages.\n"));
    for (size_t i = 0; i < ARRAY_LEN(man->files) && man->files[i].literal; i++) {
        buf_put(out, S(".TP\n"));
        put_roff_literal(out, man->files[i].literal);
        put_roff(out, str_c(man->files[i].help));
    }
    buf_put(out, S(".SH \"EXAMPLES\"\n"));
    for (size_t i = 0; i < ARRAY_LEN(man->examples) && man->examples[i].literal; i++) {
        buf_put(out, i ? S(".PP\n") : S(""));
        put_roff(out, str_c(man->examples[i].help));
        buf_put(out, S(".IP\n.nf\n"));
        put_roff_literal(out, man->examples[i].literal);
        buf_put(out, S(".fi\n"));
    }
    buf_put(out, S(".SH \"SEE ALSO\"\n"));
    put_roff(out, str_c(man->see_also));
    buf_put(out, S(".PP\nA running alertmanager serves Tocsin's manual at /manual/, and a running "
                   "vmalert at /vmalert/manual/.\n"));
}

void flags_help_man(const struct flags *f, const char *version, struct buf *out)
{
    // The date stays empty, so that each build of a version prints the same page. Hyphenation and
    // justification are off, since they would tear apart the names of flags.
    buf_printf(out, ".TH %s 1 \"\" \"Tocsin %s\"\n.nh\n.ad l\n", f->program, version);
    buf_printf(out, ".SH \"NAME\"\n%s \\- ", f->program);
    put_roff(out, summary(str_c(f->about)));
    buf_printf(out, ".SH \"SYNOPSIS\"\n.TP\n\\fB%s [<flags>]%s\\fR\n.SH \"DESCRIPTION\"\n",
               f->program, f->command_count ? " <command> [<args> ...]" : "");
    put_roff(out, str_c(f->about));
    buf_put(out, S(".SH \"OPTIONS\"\n"));
    put_man_flags(out, f->items, f->count, f->style);
    if (f->command_count)
        buf_put(out, S(".SH \"COMMANDS\"\n"));
    put_man_commands(out, f->commands, f->command_count, S(""), f->style);
    if (f->man)
        put_man_closing(out, f->man);
}

// ---- scripts -----------------------------------------------------------------------------------

static void put_flag_names(struct buf *out, const struct flag *items, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (!items[i].is_hidden)
            buf_printf(out, " %s", items[i].name);
    }
}

// Writes a branch of a `case` for each command, in a syntax that bash and zsh share.
static void put_command_cases(struct buf *out, const struct flags *f)
{
    for (size_t i = 0; i < f->command_count; i++) {
        buf_printf(out, "    *:%s) names=(", f->commands[i].name);
        put_flag_names(out, f->commands[i].items, f->commands[i].count);
        buf_put(out, S(") ;;\n"));
    }
}

// Writes a script. It replaces "{}" with the program's name, "$$" with the names of the program's
// flags, "@@" with the names of its commands, and "^^" with the output of put_command_cases.
static void put_script(struct buf *out, const struct flags *f, const char *text)
{
    for (const char *c = text; *c; c++) {
        if (c[0] == '{' && c[1] == '}') {
            buf_put(out, str_c(f->program));
            c++;
        } else if (c[0] == '$' && c[1] == '$') {
            put_flag_names(out, f->items, f->count);
            c++;
        } else if (c[0] == '@' && c[1] == '@') {
            for (size_t i = 0; i < f->command_count; i++)
                buf_printf(out, " %s", f->commands[i].name);
            c++;
        } else if (c[0] == '^' && c[1] == '^') {
            put_command_cases(out, f);
            c++;
        } else {
            buf_put_c(out, *c);
        }
    }
}

// The bash completion script for kingpin programs. It passes only finished words to the program:
// the word at the cursor is replaced with "" or "--", and the script filters the results itself.
// --flag=value is passed as two words.

static const char BASH[] =
    "_{}_complete() {\n"
    "    local word=${COMP_WORDS[COMP_CWORD]} words=() part joins=\n"
    "    for part in \"${COMP_WORDS[@]:1:COMP_CWORD}\"; do\n"
    "        # bash cuts at '=' and ':'\n"
    "        if [[ ${#words[@]} -gt 0 && ($joins || $part == [=:]*) ]]; then\n"
    "            words[-1]+=$part\n"
    "        else\n"
    "            words+=(\"$part\")\n"
    "        fi\n"
    "        [[ $part == [=:]* ]] && joins=1 || joins=\n"
    "    done\n"
    "    case ${words[-1]} in\n"
    "    --*=*) words[-1]=${words[-1]%%=*} words+=('') word=${word#=} ;;\n"
    "    -*) words[-1]=-- ;;\n"
    "    *) words[-1]= ;;\n"
    "    esac\n"
    "    COMPREPLY=($(compgen -W \"$(\"$1\" --completion-bash \"${words[@]}\" "
    "2>/dev/null)\" -- \"$word\"))\n"
    "}\n"
    "complete -F _{}_complete -o default {}\n";

// The end of a zsh completion script. When zsh autoloads a #compdef file, it runs the file as the
// completion function's body, so the file must call the real function. If the file is sourced, it
// registers the function instead.
#define ZSH_END                                                                                    \
    "if [[ $funcstack[1] == _{} ]]; then\n"                                                        \
    "    _{} \"$@\"\n"                                                                             \
    "else\n"                                                                                       \
    "    compdef _{} {}\n"                                                                         \
    "fi\n"

static const char ZSH[] = "#compdef {}\n"
                          "_{}() {\n"
                          "    local -a asked=(\"${(@)words[2,CURRENT]}\") proposals\n"
                          "    case $asked[-1] in\n"
                          "    --*=*) asked[-1]=(${asked[-1]%%=*} ''); compset -P '*=' ;;\n"
                          "    -*) asked[-1]=-- ;;\n"
                          "    *) asked[-1]='' ;;\n"
                          "    esac\n"
                          "    proposals=(${(f)\"$($words[1] --completion-bash \"${(@)asked}\" "
                          "2>/dev/null)\"})\n"
                          "    compadd -a proposals || _files\n"
                          "}\n" ZSH_END;

static const char FISH[] =
    "function __{}_complete\n"
    "    set -l words (commandline -opc)\n"
    "    set -l word (commandline -ct)\n"
    "    set -l front\n"
    "    switch $word\n"
    "        case '--*=*'\n"
    "            set front (string replace -r '=.*' '=' -- $word)\n"
    "            set -a words (string replace -r '=.*' '' -- $word) ''\n"
    "        case '-*'\n"
    "            set -a words --\n"
    "        case '*'\n"
    "            set -a words ''\n"
    "    end\n"
    "    set -l found ($words[1] --completion-bash $words[2..] 2>/dev/null)\n"
    "    if test -n \"$found\"\n"
    "        printf \"$front%s\\n\" $found\n"
    "    else\n"
    "        __fish_complete_path $word\n"
    "    end\n"
    "end\n"
    "complete -c {} -f -a '(__{}_complete)'\n";

// The bash completion script for Go-style programs, whose flags begin with one dash or two.

static const char GO_BASH[] =
    "_{}_complete() {\n"
    "    local word=${COMP_WORDS[COMP_CWORD]}\n"
    "    local dashes=${word%%[!-]*}\n"
    "    [[ $dashes ]] || return 0\n"
    "    COMPREPLY=($(compgen -P \"$dashes\" -W \"$$\" -- \"${word#\"$dashes\"}\"))\n"
    "}\n"
    "complete -F _{}_complete -o default {}\n";

// Proposes the flags in the array `names`, or files.
#define GO_ZSH_FLAGS                                                                               \
    "    case $PREFIX in\n"                                                                        \
    "    -*=*) compset -P '*='; _files ;;\n"                                                       \
    "    --*) compset -P --; compadd -a names ;;\n"                                                \
    "    -*) compset -P -; compadd -a names ;;\n"                                                  \
    "    *) _files ;;\n"                                                                           \
    "    esac\n"

static const char GO_ZSH[] = "#compdef {}\n"
                             "_{}() {\n"
                             "    local -a names=($$)\n" GO_ZSH_FLAGS "}\n" ZSH_END;

// The scripts for Go-style programs with commands. The first argument is the command, and it
// selects the flags. The argument after the command "help" is a command too.

static const char GO_COMMANDS_BASH[] =
    "_{}_complete() {\n"
    "    local word=${COMP_WORDS[COMP_CWORD]} names=()\n"
    "    local dashes=${word%%[!-]*}\n"
    "    case $COMP_CWORD:${COMP_WORDS[1]} in\n"
    "    1:-*) names=($$) ;;\n"
    "    1:* | 2:help) COMPREPLY=($(compgen -W \"@@\" -- \"$word\")); return 0 ;;\n"
    "^^"
    "    esac\n"
    "    [[ $dashes ]] || return 0\n"
    "    COMPREPLY=($(compgen -P \"$dashes\" -W \"${names[*]}\" -- \"${word#\"$dashes\"}\"))\n"
    "}\n"
    "complete -F _{}_complete -o default {}\n";

static const char GO_COMMANDS_ZSH[] = "#compdef {}\n"
                                      "_{}() {\n"
                                      "    local -a names\n"
                                      "    case $((CURRENT - 1)):${words[2]} in\n"
                                      "    1:-*) names=($$) ;;\n"
                                      "    1:* | 2:help) compadd@@; return ;;\n"
                                      "^^"
                                      "    esac\n" GO_ZSH_FLAGS "}\n" ZSH_END;

void flags_script_bash(const struct flags *f, struct buf *out)
{
    if (f->style == FLAGS_KINGPIN)
        put_script(out, f, BASH);
    else
        put_script(out, f, f->command_count ? GO_COMMANDS_BASH : GO_BASH);
}

void flags_script_zsh(const struct flags *f, struct buf *out)
{
    if (f->style == FLAGS_KINGPIN)
        put_script(out, f, ZSH);
    else
        put_script(out, f, f->command_count ? GO_COMMANDS_ZSH : GO_ZSH);
}

// Ends a line of a fish script with the text that fish shows beside a proposal.
static void put_fish_description(struct buf *out, str text)
{
    buf_put(out, S(" -d '"));
    for (size_t i = 0; i < text.n; i++)
        buf_printf(out, "%s%c", text.p[i] == '\'' || text.p[i] == '\\' ? "\\" : "", text.p[i]);
    buf_put(out, S("'\n"));
}

// `condition` is empty, or fish's option -n with a leading space. The flags of a command are also
// proposed with two dashes, because its help text shows them that way.
static void put_fish_flags(struct buf *out, const char *program, str condition,
                           const struct flag *items, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (items[i].is_hidden)
            continue;
        buf_printf(out, "complete -c %s%.*s -o %s%s", program, STR(condition), items[i].name,
                   flag_is_switch(&items[i]) ? "" : " -r");
        if (condition.n > 0)
            buf_printf(out, " -l %s", items[i].name);
        put_fish_description(out, str_c(items[i].help));
    }
}

void flags_script_fish(const struct flags *f, struct buf *out)
{
    if (f->style == FLAGS_KINGPIN) {
        put_script(out, f, FISH);
        return;
    }
    put_fish_flags(out, f->program, f->command_count ? S(" -n __fish_use_subcommand") : S(""),
                   f->items, f->count);
    for (size_t i = 0; i < f->command_count; i++) {
        const struct flags_command *c = &f->commands[i];
        buf_printf(out,
                   "complete -c %s -n '__fish_use_subcommand; or __fish_seen_subcommand_from help' "
                   "-f -a %s",
                   f->program, c->name);
        put_fish_description(out, summary(str_c(c->help)));
        defer(buf_done) struct buf condition = {0};
        buf_printf(&condition, " -n '__fish_seen_subcommand_from %s'", c->name);
        put_fish_flags(out, f->program, buf_str(&condition), c->items, c->count);
    }
}

// ---- handling the switches ----------------------------------------------------------------------

bool flags_put_info(const struct flags *f, const struct flags_chosen *chosen,
                    const struct flags_info *asked, const char *version, int argc,
                    char *const *argv, struct buf *out)
{
    if (asked->complete)
        flags_complete(f, chosen, argc, argv, out);
    else if (asked->script_bash)
        flags_script_bash(f, out);
    else if (asked->script_zsh)
        flags_script_zsh(f, out);
    else if (asked->script_fish)
        flags_script_fish(f, out);
    else if (asked->help_man)
        flags_help_man(f, version, out);
    else if (asked->help_long)
        flags_help_long(f, out);
    else if (chosen->wants_help)
        flags_help_command(f, chosen, out);
    else
        return false;
    return true;
}

bool flags_put_info_go(const struct flags *f, str arg, const char *version, struct buf *out)
{
    str name = str_skip(arg, str_starts(arg, S("--")) ? 2 : 1);
    if (!str_starts(arg, S("-")))
        return false;
    if (str_eq(arg, S("-h")) || str_eq(name, S("help")))
        flags_help(f, out);
    else if (str_eq(name, S("help-man")))
        flags_help_man(f, version, out);
    else if (str_eq(name, S("completion-script-bash")))
        flags_script_bash(f, out);
    else if (str_eq(name, S("completion-script-zsh")))
        flags_script_zsh(f, out);
    else if (str_eq(name, S("completion-script-fish")))
        flags_script_fish(f, out);
    else
        return false;
    return true;
}

// ---- completions --------------------------------------------------------------------------------

struct proposals {
    struct buf *out;
    bool is_next; // a completion was already written, so a newline is due
};

static void propose(struct proposals *p, const char *dashes, str text)
{
    buf_printf(p->out, "%s%s%.*s", p->is_next ? "\n" : "", dashes, STR(text));
    p->is_next = true;
}

static void propose_commands(struct proposals *p, const struct flags_command *items, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (!items[i].is_hidden)
            propose(p, "", str_c(items[i].name));
    }
}

static void propose_choices(struct proposals *p, const struct flag *flag)
{
    for (str rest = str_c(flag->choices); rest.n;)
        propose(p, "", str_trim(str_take_until(&rest, ',')));
}

static void propose_flags(struct proposals *p, const struct flag *items, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (!items[i].is_hidden)
            propose(p, "--", str_c(items[i].name));
    }
}

// Returns the flag that a word such as --output or -o names, or NULL.
static const struct flag *find_flag(const struct flags *f, const struct flags_chosen *chosen,
                                    str word)
{
    bool is_long = str_starts(word, S("--"));
    for (size_t d = chosen->depth + 1; d-- > 0 && str_starts(word, S("-"));) {
        struct flags_command level = flags_level(f, chosen, d);
        for (size_t i = 0; i < level.count; i++) {
            const struct flag *flag = &level.items[i];
            if (is_long ? str_eq(str_c(flag->name), str_skip(word, 2))
                        : word.n == 2 && flag->short_name == word.p[1])
                return flag;
        }
    }
    return NULL;
}

static bool has_argument(const struct flags_command *c)
{
    for (size_t i = 0; i < c->arg_count; i++) {
        for (size_t k = 0; k < c->args[i].to->count; k++) {
            if (c->args[i].to->items[k].n)
                return true;
        }
    }
    return false;
}

// Proposes the next subcommands, and the alternatives to default commands that were not named. It
// proposes nothing once a positional argument was given.
static void propose_next(struct proposals *p, const struct flags *f,
                         const struct flags_chosen *chosen)
{
    if (chosen->depth && has_argument(chosen->path[chosen->depth - 1]))
        return;
    for (size_t d = chosen->named_depth; d <= chosen->depth; d++) {
        struct flags_command level = flags_level(f, chosen, d);
        propose_commands(p, level.commands, level.command_count);
    }
}

void flags_complete(const struct flags *f, const struct flags_chosen *chosen, int argc,
                    char *const *argv, struct buf *out)
{
    struct proposals p = {.out = out};
    str word = argc > 2 ? str_c(argv[argc - 1]) : S("");
    str before = argc > 3 ? str_c(argv[argc - 2]) : S("");
    const struct flag *flag = find_flag(f, chosen, word);
    if (str_starts(word, S("-")) && !flag) {
        for (size_t d = chosen->depth + 1; d-- > 0;) {
            struct flags_command level = flags_level(f, chosen, d);
            propose_flags(&p, level.items, level.count);
        }
        return;
    }
    if (!flag)
        flag = find_flag(f, chosen, before);
    if (!flag || flag_is_switch(flag))
        propose_next(&p, f, chosen);
    else if (flag->choices)
        propose_choices(&p, flag);
}
