//! UI strings in English and Chinese. Text about a run (verdicts, steps, explanations) comes from core.

use locklab_core::explore::envelope::Axis;
use locklab_core::i18n::Language;
use locklab_core::sim::FaultClass;
use locklab_core::view::svg::Theme;

use crate::state::View;

macro_rules! messages {
    ($($name:ident: $en:literal, $zh:literal;)*) => {
        /// The static UI strings in one language.
        pub struct Messages { $(#[doc = $en] pub $name: &'static str,)* }

        const ENGLISH: Messages = Messages { $($name: $en,)* };
        const CHINESE: Messages = Messages { $($name: $zh,)* };
    };
}

messages! {
    // Header
    tagline: "See what a distributed lock really guarantees.", "看清分布式锁到底保证了什么。";
    views: "Views", "视图";
    open_full_page: "Open in Locklab", "在 Locklab 中打开";
    theme: "Theme", "主题";

    // Scenario and lock selection
    story: "From SETNX to fencing", "从 SETNX 到防护令牌";
    lesson: "Lesson", "课程";
    next_stop: "Next:", "下一站：";
    scenarios: "All scenarios", "全部场景";
    lock: "Lock", "锁";
    other_lock: "other…", "其他……";
    other_lock_label: "Run with another lock", "使用其他锁运行";
    mechanisms: "Mechanisms", "机制";
    presets: "Library and article presets", "库与文章中的实现";
    compare: "compare…", "对比……";

    // Verdict
    why: "Why?", "为什么？";
    longest_pause: "Longest safe pause", "最长安全暂停";
    holds: "Holds", "成立";
    violations: "Violations", "违例";
    unknown: "Unknown", "无法判定";
    property_details: "All properties", "全部性质";
    truncated: "This run reached the browser's step limit. Use the CLI to run it to completion.",
        "本次运行已达到浏览器的步数上限，请用命令行完整运行。";
    not_applicable: "This scenario does not apply to this lock.", "这个场景不适用于这种锁。";

    // Timeline and playback
    timeline: "Timeline", "时间线";
    stretch: "Spread out", "展开事件";
    stretch_hint: "Give each event its own space. Time is then not to scale.", "让每个事件各占一段宽度，此时时间轴不按比例。";
    parameters: "Parameters", "参数";
    controls: "Playback controls", "播放控制";
    first: "First step", "第一步";
    back: "Previous step", "上一步";
    play: "Play", "播放";
    pause: "Pause", "暂停";
    speed: "Speed", "速度";
    next: "Next step", "下一步";
    last: "Last step", "最后一步";
    time: "Time", "时间";
    keys: "← → step · Home End · Space play · + − 0 zoom · Shift ← → pan · P details",
        "← → 单步 · Home End · 空格播放 · + − 0 缩放 · Shift ← → 平移 · P 说明";
    zoom: "Zoom", "缩放";
    steps: "Steps", "步骤";
    steps_keys: "Use ↑ ↓ to move between steps. Press P for details of the current step.",
        "↑ ↓ 逐步移动光标；按 P 查看光标处这一步的说明。";

    // Faults
    faults: "Faults", "故障";
    add_fault: "Add a fault at the cursor:", "在光标处添加：";
    drag_hint: "On the timeline, drag a fault to move it, drag its end to resize it, or click a lane to add one.",
        "在时间线上：拖动故障可移动它，拖动末端可改变时长，点击泳道可添加。";

    // File import
    open_file: "Open a file…", "打开文件……";
    open_hint: "Open or drop a scenario (.toml), a lock definition (.lock), a history or a review report (JSON).",
        "打开或拖入场景（.toml）、锁定义（.lock）、历史记录或评审报告（JSON）。";
    importing: "Reading", "正在读取";
    imported_from: "Opened from", "来自文件";
    environment: "Environment", "运行环境";
    back_to_run: "Back to the previous run", "回到之前的运行";

    // Zoom
    zoom_in: "Zoom in", "放大";
    zoom_out: "Zoom out", "缩小";
    zoom_reset: "Reset zoom", "重置缩放";

    // Run details and sharing
    code: "Lock definition", "锁定义";
    code_hint: "Markers show the line that each client last executed.", "标记表示客户端最近执行的那一行。";
    panels: "Details", "详情";
    code_and_state: "Code and state", "代码与状态";
    state: "State at the cursor", "光标处的状态";
    what_happened: "What happened", "发生了什么";
    sentence_hint: "Click a sentence to move the cursor there.", "点击句子可把光标移到那一刻。";
    share: "Share", "分享";
    explanation: "Explanation", "原因分析";
    metrics: "Metrics", "指标";
    key_point: "Key point", "要点";
    reproduce: "Reproduce this run", "复现本次运行";
    digest: "Digest", "摘要";
    copy: "Copy link", "复制链接";
    copy_embed: "Copy embed code", "复制嵌入代码";
    copied: "Copied", "已复制";
    save: "Save as", "另存为";

    // Editing
    more_parameters: "More parameters", "更多参数";
    editor_tab: "Editor", "编辑器";
    editor: "Scenario editor", "场景编辑器";
    suggestions: "Suggestions", "补全建议";
    editor_keys: "Suggestions appear as you type, or with Ctrl+Space. Use ↑ ↓ to select, Enter to accept and Esc \
        to close.",
        "输入时或按 Ctrl+空格会显示补全建议：↑ ↓ 选择，回车确认，Esc 关闭。";
    restore: "Reset", "还原";
    earlier: "Earlier", "提前";
    later: "Later", "推迟";
    shorter: "Shorter", "缩短";
    longer: "Longer", "延长";
    delete: "Delete", "删除";
    undo: "Undo", "撤销";
    redo: "Redo", "重做";
    branch: "Switch undo branch", "切换撤销分支";

    // Game
    game: "Break this lock", "攻破这把锁";
    game_intro: "Attack each lock by injecting a few faults at the worst moment. Levels range from a single \
        Redis command to an unbreakable lock.",
        "在最不利的时刻注入少量故障来攻击每把锁。关卡从一条 Redis 命令开始，直到无法攻破的锁。";
    all_levels: "← All levels", "← 全部关卡";
    solved: "solved", "已解出";
    goal: "Property to violate:", "要违反的性质：";
    inject_fault: "Inject a fault", "注入故障";
    inject_hint: "Move the cursor to the right moment, then choose a target. The fault is injected immediately \
        after this step:",
        "把光标移到合适的时刻，再选择目标。故障将紧接着这一步注入：";
    start_again: "Start again", "重新开始";
    hint: "Hint", "提示";
    cannot_be_broken: "It cannot be broken", "这把锁无法攻破";
    you_broke_it: "✕ You broke it", "✕ 攻破成功";
    not_broken_yet: "✓ The property still holds", "✓ 性质仍然成立";
    over_budget: "Fault budget exceeded", "超出故障预算";
    unbreakable_correct: "✓ Correct: no attack exists within this budget", "✓ 正确：在此故障预算内无法攻破";
    unbreakable_incorrect: "It can be broken: keep trying", "这把锁可以攻破，请再试一次";
    still_searching: "searching…", "正在搜索……";
    minimum_faults: "minimum", "最少故障数";
    states_searched: "states explored", "已搜索的状态";
    faults_used: "faults used", "已用故障";
    next_level: "Next level →", "下一关 →";

    // Lessons
    course: "Lessons", "课程";
    course_intro: "From a single Redis command to whether you need a lock at all. Predict each outcome, then \
        watch the run.",
        "从一条 Redis 命令，到“是否真的需要锁”。先预测结果，再观察运行。";
    loading: "Loading…", "正在加载……";
    all_lessons: "← All lessons", "← 全部课程";
    lesson_keys: "Page Down: next · Page Up: previous", "Page Down 继续 · Page Up 后退";
    enlarge: "Large text", "大字";
    teachers_notes: "Teacher's notes", "教师备注";
    teacher_only: "These notes contain the answers. Keep them on your own screen.",
        "本页包含答案，请仅在教师屏幕上显示。";
    question: "Question", "问题";
    predict: "What do you think?", "你认为呢？";
    answers: "Answers", "答案";
    reveal: "Reveal", "揭晓";
    original_run: "Original run", "原始运行";
    change_one_thing: "Change one thing", "改一处再看";
    correct: "correct", "正确";
    incorrect: "incorrect", "错误";
    for_the_teacher: "For the teacher", "教学建议";
    to_the_lesson: "Back to the lesson", "回到这一课";
    next_lesson: "Next lesson →", "下一课 →";
    open_timeline: "Open and edit this run", "打开并修改这次运行";

    // Search
    search_title: "Find a counterexample", "寻找反例";
    search_intro: "Explore fault timings and event orders to find a minimal counterexample, or to show that none \
        exists within the bounds.",
        "穷举故障时机和事件顺序：找出最小反例，或确认在搜索范围内不存在反例。";
    scenario: "Scenario", "场景";
    fault_budget: "Fault budget (maximum per run)", "故障预算（每次运行的上限）";
    property: "Property", "性质";
    all_properties: "all properties", "所有性质";
    start_search: "Search", "开始搜索";
    stop_search: "Cancel", "取消";
    searching: "Searching…", "正在搜索……";
    memory: "Memory", "内存";
    untested: "Not tested", "未检验";
    search_failed: "The search failed", "搜索失败";
    all_counterexamples: "Counterexamples by violation", "各类违例的反例";
    open_counterexample: "Open as a timeline", "作为时间线打开";

    // Review
    review_title: "Review a lock", "评审一把锁";
    review_intro: "Pick a lock or paste your own definition. The review injects a fault at every command, and \
        separates the defects of this lock from the limits of any lease.",
        "选择一把锁，或粘贴你自己的锁定义。评审会在每条命令处注入故障，并区分这把锁的缺陷与所有租约固有的局限。";
    review_real_code: "To review real code, run this command and drop the report on the page:",
        "要评审真实代码，请运行下面的命令，再把报告拖入页面：";
    own_definition: "your definition", "你的锁定义";
    paste_definition: "Paste a lock definition here.", "在此粘贴锁定义。";
    lease: "Lease", "租约";
    work_time: "Work time", "工作时长";
    default_value: "default", "默认";
    start_review: "Review", "开始评审";
    reviewing: "Trials run:", "已完成的试验：";

    // Envelope
    envelope_title: "Safety envelope", "安全边界";
    envelope_intro: "Vary a parameter to find the threshold at which violations begin. Each value is searched \
        with the fault budget above. Add a second parameter for a map.",
        "改变一个参数，找出开始出现违例的阈值。每个取值都按上面的故障预算搜索；再选一个参数可得到二维图。";
    vary: "Vary", "改变";
    against: "against", "对照";
    no_second_axis: "none", "无";
    find_threshold: "Find threshold", "查找阈值";
    map_as_text: "Show as text", "以文字显示";
    threshold_counterexamples: "Minimal counterexamples at the thresholds", "阈值处的最小反例";

    // Risk
    risk_title: "Risk estimate", "风险估计";
    risk_intro: "Sample runs from a model of your service's pauses, network latency and server failures. The \
        scenario's scripted faults are ignored.",
        "按服务的暂停、网络延迟和服务器故障模型抽样运行。场景自带的故障不计入。";
    model: "Model", "模型";
    custom_model: "custom", "自定义";
    model_text: "Edit the model", "编辑模型";
    estimate: "Estimate", "开始估计";
    per_acquisition: "per acquisition:", "每次加锁：";
    per_year: "per year:", "每年次数：";
    open_example: "Open a counterexample", "打开反例";
    risk_sources: "Sources of risk", "风险来源";
    faults_in_run: "Faults in a run", "运行中的故障";
    probability: "Probability", "概率";
    risk_share: "Share of the risk", "风险占比";
    bounds: "Search bounds", "搜索范围";

    // Comparison matrix
    matrix_title: "Locks by failure mode", "锁与故障模式对比";
    matrix_intro: "Each cell runs a small scenario, injecting the fault at every step of a client. It checks \
        that the data stays correct and that the other clients make progress.",
        "每一格运行一个小场景，在客户端的每一步分别注入故障，检查数据是否正确、其他客户端能否继续工作。";
    main_locks: "Main locks", "主要的锁";
    full_matrix: "Full matrix", "完整矩阵";
    filter: "Filter", "筛选";
    filter_hint: "redlock, etcd, fencing…", "redlock、etcd、fencing……";
    scenario_hint: "clock, etcd, fencing…", "时钟、etcd、fencing……";
    no_scenario: "No matching scenarios.", "没有匹配的场景。";
    no_rows: "No matching locks.", "没有匹配的锁。";
    mechanism: "Lock", "锁";
    pending: "pending", "等待计算";
    legend_safe: "safe in every run; the number is the run count", "所有运行均安全；数字为运行次数";
    legend_corrupted: "data corrupted; 6/14 means in 6 of 14 runs",
        "数据损坏；6/14 表示 14 次运行中有 6 次";
    legend_unavailable: "data safe, but other clients were blocked; counted the same way",
        "数据安全，但其他客户端被阻塞；计数同上";
    legend_not_applicable: "not applicable to this lock", "不适用于这种锁";
    legend_overlap: "critical sections overlapped in at least one run", "某次运行中，两个客户端同时处于临界区";
    legend_threshold: "safe in the tested runs up to this fault duration, clock jump or work time",
        "故障时长、时钟跳变或工作时长不超过此阈值时，已测试的运行均安全";
    coverage: "Tested:", "测试范围：";
    open_run: "Open the run", "打开这次运行";
    matrix_keys: "Use the arrow keys to move between cells and Enter for details.",
        "方向键在格子间移动，回车查看说明。";
    close: "Close", "关闭";
}

/// Returns the UI strings for a language.
pub fn messages(language: Language) -> &'static Messages {
    match language {
        Language::English => &ENGLISH,
        Language::Chinese => &CHINESE,
    }
}

/// Returns a view's name in the navigation bar.
pub fn view_name(view: View, language: Language) -> &'static str {
    let (english, chinese) = match view {
        View::Run | View::Embed => ("Timeline", "时间线"),
        View::Lessons => ("Lessons", "课程"),
        View::Search => ("Search", "搜索"),
        View::Matrix => ("Compare", "对比"),
        View::Review => ("Review", "评审"),
        View::Game => ("Break it", "挑战"),
    };
    match language {
        Language::English => english,
        Language::Chinese => chinese,
    }
}

/// Returns the name of a fault class in the search form.
pub fn fault_class(class: FaultClass, language: Language) -> &'static str {
    let (english, chinese) = match class {
        FaultClass::Pause => ("client pauses", "客户端暂停"),
        FaultClass::Crash => ("client crashes", "客户端崩溃"),
        FaultClass::ClockStep => ("clock jumps", "时钟跳变"),
        FaultClass::Failover => ("failovers", "故障转移"),
        FaultClass::DropRequest => ("lost requests", "请求丢失"),
        FaultClass::DropReply => ("lost replies", "回复丢失"),
        FaultClass::Duplicate => ("duplicate requests", "请求重复"),
        FaultClass::Delay => ("delayed messages", "消息延迟"),
        FaultClass::CrashServer => ("server restarts", "服务器重启"),
        FaultClass::CrashDataLoss => ("restarts with data loss", "重启并丢失数据"),
        FaultClass::Partition => ("network partitions", "网络分区"),
        FaultClass::PartitionSilent => ("silent partitions", "静默分区"),
        FaultClass::Reset => ("connection resets", "连接重置"),
    };
    match language {
        Language::English => english,
        Language::Chinese => chinese,
    }
}

/// Returns the name of an envelope parameter.
pub fn axis_name(axis: Axis, language: Language) -> String {
    axis.title().in_language(language).to_owned()
}

/// Returns the name of a theme.
pub fn theme(theme: Theme, language: Language) -> &'static str {
    match (language, theme) {
        (Language::English, Theme::Auto) => "Auto",
        (Language::English, Theme::Light) => "Light",
        (Language::English, Theme::Dark) => "Dark",
        (Language::Chinese, Theme::Auto) => "自动",
        (Language::Chinese, Theme::Light) => "浅色",
        (Language::Chinese, Theme::Dark) => "深色",
    }
}

/// Returns the label that precedes a fault's target buttons in the game.
pub fn fault_name(class: FaultClass, language: Language) -> &'static str {
    let (english, chinese) = match class {
        FaultClass::Pause => ("Pause for 15 s", "暂停 15 秒"),
        FaultClass::Crash => ("Crash", "崩溃"),
        FaultClass::ClockStep => ("Set the clock ahead 11 s", "时钟拨快 11 秒"),
        FaultClass::Failover => ("Fail over to", "故障转移到"),
        FaultClass::DropRequest => ("Drop the next request from", "丢失下一个请求"),
        FaultClass::DropReply => ("Drop the next reply to", "丢失下一个回复"),
        FaultClass::Duplicate => ("Duplicate the next request from", "重复下一个请求"),
        FaultClass::Delay => ("Delay the next request from", "延迟下一个请求"),
        FaultClass::CrashServer => ("Restart, keeping data", "重启并保留数据"),
        FaultClass::CrashDataLoss => ("Restart, losing data", "重启并丢失数据"),
        FaultClass::Partition => ("Partition from Redis for 20 s", "与 Redis 断开 20 秒"),
        FaultClass::PartitionSilent => ("Drop all packets to Redis for 20 s", "与 Redis 之间丢包 20 秒"),
        FaultClass::Reset => ("Reset the connections of", "重置连接"),
    };
    match language {
        Language::English => english,
        Language::Chinese => chinese,
    }
}

/// Returns the title of a scenario topic, falling back to its directory name.
pub fn topic(name: &str, language: Language) -> &str {
    let (english, chinese) = match name {
        "basics" => ("The basics", "基础"),
        "crash" => ("Holder crashes", "持有者崩溃"),
        "release" => ("Releasing another client's lock", "误删他人的锁"),
        "expiry" => ("Lease expiry", "租约提前到期"),
        "renewal" => ("Renewal and watchdogs", "续期与看门狗"),
        "application" => ("Application behavior", "应用行为"),
        "connection" => ("Connections and timeouts", "连接与超时"),
        "sentinel" => ("Redis Sentinel", "Redis Sentinel（哨兵）"),
        "cluster" => ("Redis Cluster", "Redis Cluster（集群）"),
        "failover" => ("Failover and replicas", "故障转移与副本"),
        "fencing" => ("Fencing tokens", "防护令牌"),
        "resource" => ("Guarding the resource", "保护资源"),
        "pitfalls" => ("Common pitfalls", "常见误用"),
        "redlock" => ("Redlock", "Redlock"),
        "waiting" => ("Waiting for the lock", "等待锁"),
        "jobs" => ("Run-once jobs", "只执行一次的任务"),
        "libraries" => ("Real libraries", "真实的锁库"),
        "clocks" => ("Clock faults", "时钟故障"),
        "network" => ("Network faults", "网络故障"),
        "zookeeper" => ("ZooKeeper", "ZooKeeper"),
        "etcd" => ("etcd", "etcd"),
        "kubernetes" => ("Kubernetes", "Kubernetes"),
        "database" => ("Databases", "数据库"),
        "redisson" => ("Redisson", "Redisson"),
        "compare" => ("Comparison workloads", "矩阵所用的场景"),
        other => (other, other),
    };
    match language {
        Language::English => english,
        Language::Chinese => chinese,
    }
}
